#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <chrono>
#include <cstdint>
#include <doctest/doctest.h>
#include <filesystem>
#include <memory>
#include <stdlib.h>
#include <string>
#include <string_view>
#include <vector>

#include "transport/disk/event_file.h"
#include "transport/disk/event_reader.h"

namespace sse::disk::testing {

/// A temporary folder with a database that a test can open several times.
struct Folder {
  Folder() {
    std::string pattern = std::filesystem::temp_directory_path() / "sse-file-XXXXXX";
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path = pattern;
  }
  ~Folder() { std::filesystem::remove_all(path); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;

  [[nodiscard]] std::shared_ptr<EventFile> open(Duration max_age = std::chrono::hours(24),
                                                std::uint64_t max_bytes = 1UL << 30) const {
    return openWith({"", Sync::Always, max_age, max_bytes});
  }

  [[nodiscard]] std::shared_ptr<EventFile> openWith(DiskConfig terms) const {
    terms.path = path + "/events.db";
    auto file = EventFile::open(terms);
    REQUIRE_MESSAGE(file.ok(), (file.ok() ? "" : file.error().text));
    return *file;
  }

  [[nodiscard]] std::shared_ptr<EventReader> read(const EventFile& file) const {
    auto reader = EventReader::open(path + "/events.db", file.tag(), file.index());
    REQUIRE(reader.ok());
    return *reader;
  }

  /// Runs SQL as another program would. Returns the number that it selects, or 0.
  std::int64_t count(const char* sql) const {
    SQLite::Database database(path + "/events.db", SQLite::OPEN_READWRITE, 1000);
    database.exec("PRAGMA synchronous = OFF");
    SQLite::Statement statement(database, sql);
    return statement.executeStep() ? statement.getColumn(0).getInt64() : 0;
  }

  std::string path;
};

inline EventView event(std::string_view channel, std::string_view body, std::string_view key = {}) {
  EventView out;
  out.channel = channel;
  out.body = body;
  out.idempotency = key;
  return out;
}

inline EventView deletionOf(std::string_view channel) {
  auto out = event(channel, "");
  out.kind = EventKind::DeleteChannel;
  return out;
}

inline std::uint64_t add(EventFile& file, const EventView& one) {
  const auto stored = file.append({&one, 1});
  REQUIRE(stored.ok());
  return stored->at(0).number;
}

inline std::vector<std::uint64_t> numbersOf(const Result<Page>& page) {
  REQUIRE(page.ok());
  std::vector<std::uint64_t> numbers;
  for (const auto& one : page->batch.events) numbers.push_back(one.id.number);
  return numbers;
}

using Numbers = std::vector<std::uint64_t>;

inline void finishMaintenance(EventFile& file) {
  while (file.runMaintenance().value()) continue;
}

}  // namespace sse::disk::testing
