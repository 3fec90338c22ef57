#include "transport/disk/scrubber.h"

#include <SQLiteCpp/Transaction.h>
#include <cstdlib>
#include <doctest/doctest.h>
#include <filesystem>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "plugins/transport/disk/folder.h"
#include "transport/disk/sqlite.h"
#include "transport/disk/value_file.h"

using namespace sse;
using namespace sse::disk;
using namespace sse::disk::testing;

namespace {

constexpr std::string_view kSecret = "SECRET";

/// Searches in another process: closing a descriptor of the database here would release SQLite's locks.
bool filesContain(const Folder& folder, std::string_view word) {
  // NOLINTNEXTLINE(bugprone-command-processor): the test chooses the word and the folder
  return std::system(("grep -rqF " + std::string(word) + " " + folder.path).c_str()) == 0;
}

std::string filledWith(std::string_view word, std::size_t size) {
  std::string bytes;
  while (bytes.size() < size) bytes += word;
  return bytes;
}

/// A database with a table and an index, whose rows are also kept in memory. Rows are small, or need overflow pages.
struct RandomRows {
  RandomRows(const Folder& folder, unsigned seed, const std::string& pragmas)
      : random(seed), db(folder.path + "/rows.db", SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, kBusyTimeoutMs) {
    db.exec(pragmas + "; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA secure_delete = OFF");
    db.exec("CREATE TABLE row (id INTEGER PRIMARY KEY, body TEXT); CREATE INDEX by_body ON row (body)");
  }

  void put(std::string_view word) {
    const std::uint64_t id = random() % 500;
    const auto size = random() % 8 == 0 ? random() % 12'000 : random() % 200;
    SQLite::Statement insert(db, "INSERT OR REPLACE INTO row VALUES (?, ?)");
    StatementRun(insert, id, rows[id] = std::to_string(random()) + filledWith(word, size)).finish();
  }

  /// Replaces and deletes some rows in one transaction.
  void churn() {
    SQLite::Transaction transaction(db);
    for (int i = 0; i < 2; ++i) {
      put("public");
      const std::uint64_t id = random() % 500;
      db.exec("DELETE FROM row WHERE id = " + std::to_string(id));
      rows.erase(id);
    }
    transaction.commit();
  }

  void addAndDeleteSecrets() {
    SQLite::Transaction transaction(db);
    for (int i = 0; i < 600; ++i) put(random() % 2 == 0 ? kSecret : "public");
    db.exec("DELETE FROM row WHERE body GLOB '*SECRET*'");
    std::erase_if(rows, [](const auto& row) { return row.second.find(kSecret) != std::string::npos; });
    transaction.commit();
  }

  void checkIntact() {
    CHECK(db.execAndGet("PRAGMA integrity_check").getString() == "ok");
    std::map<std::uint64_t, std::string> stored;
    SQLite::Statement all(db, "SELECT id, body FROM row");
    for (StatementRun row(all); row.next();) stored[row.number(0)] = row.text(1);
    CHECK((stored == rows));
  }

  std::mt19937 random;
  SQLite::Database db;
  std::map<std::uint64_t, std::string> rows;
};

void finishErasing(EventFile& file) {
  do {
    REQUIRE(file.runMaintenance().ok());
  } while (file.takeStatus().erasing);
}

}  // namespace

TEST_CASE("a pass removes every deleted row from the files and changes no other, with writes between its steps") {
  const std::vector<std::string> layouts = {"", "", "", "PRAGMA page_size = 1024; PRAGMA auto_vacuum = INCREMENTAL",
                                            "PRAGMA page_size = 65536"};
  const char* seeds = std::getenv("SSE_SIMULATIONS");
  for (unsigned seed = 0; seed < (seeds != nullptr ? std::stoul(seeds) : 10); ++seed) {
    CAPTURE(seed);
    const Folder folder;
    RandomRows table(folder, seed, layouts[seed % layouts.size()]);
    Scrubber scrubber(table.db);
    scrubber.checkpointAfter(seed % 2 == 0 ? 1 : 1000);
    table.addAndDeleteSecrets();
    REQUIRE(filesContain(folder, kSecret));
    scrubber.begin();
    while (scrubber.step(1 + seed % 8) != Scrubber::Progress::Finished) {
      table.churn();
      table.churn();
    }
    CHECK(!filesContain(folder, kSecret));
    // This would write back whatever the cache still contained.
    for (int i = 0; i < 30; ++i) table.churn();
    CHECK(!filesContain(folder, kSecret));
    table.checkIntact();
  }
}

TEST_CASE("a pass waits for a reader that still sees the deleted rows, and does not disturb it") {
  const Folder folder;
  RandomRows table(folder, 1, "");
  Scrubber scrubber(table.db);
  for (int i = 0; i < 50; ++i) table.put(kSecret);
  SQLite::Database backup(folder.path + "/rows.db");
  const auto size = [&] { return backup.execAndGet("SELECT sum(length(body)) FROM row").getInt64(); };
  backup.exec("PRAGMA cache_size = 1; BEGIN");
  const auto before = size();
  table.db.exec("DELETE FROM row");
  scrubber.begin();
  CHECK(scrubber.step() == Scrubber::Progress::Blocked);
  CHECK(size() == before);
  backup.exec("COMMIT");
  while (scrubber.step() != Scrubber::Progress::Finished) continue;
  CHECK(!filesContain(folder, kSecret));
}

TEST_CASE("a deleted channel leaves the files, with the events that had expired, wherever the node stops") {
  const auto body = filledWith(kSecret, 3000);
  for (int steps = 0; steps < 5; ++steps) {
    const Folder folder;
    {
      const auto file = folder.open(std::chrono::hours(1), 2UL << 20);
      const std::vector events{event("a", body), event("b", "data: kept\n")};
      for (int i = 0; i < 4; ++i) {
        std::vector<EventView> batch;
        while (batch.size() < 400) batch.insert(batch.end(), events.begin(), events.end());
        REQUIRE(file->append(batch).ok());
      }
      REQUIRE(file->lost() > 0);
      add(*file, deletionOf("a"));
      for (int i = 0; i < steps; ++i) REQUIRE(file->runMaintenance().ok());
    }
    const auto file = folder.open();
    finishErasing(*file);
    CHECK(!filesContain(folder, kSecret));
    CHECK(folder.count("SELECT count(*) FROM event WHERE channel = 'b'") > 200);
  }
}

TEST_CASE("the name of a deleted channel leaves the files when its deletion expires") {
  const Folder folder;
  {
    const auto file = folder.open();
    REQUIRE(file->append(std::vector(2000, event(kSecret, "data: x\n"))).ok());
    add(*file, deletionOf(kSecret));
    add(*file, event("other", "data: x\n"));
    finishErasing(*file);
    REQUIRE(folder.count("SELECT count(*) FROM index_erased") == 1);
  }
  const auto file = folder.open(Duration(1));
  while (file->lost() < 2001) REQUIRE(file->runMaintenance().ok());
  finishErasing(*file);
  CHECK(!filesContain(folder, kSecret));
  CHECK(folder.count("SELECT count(*) FROM scrub") == 0);
}

TEST_CASE("retention alone starts no pass") {
  const Folder folder;
  const auto file = folder.open(Duration(1));
  REQUIRE(file->append(std::vector(100, event("a", "data: x\n"))).ok());
  while (file->lost() < 99) {
    REQUIRE(file->runMaintenance().ok());
    CHECK(!file->takeStatus().erasing);
  }
  CHECK(std::filesystem::file_size(folder.path + "/events.db-wal") > 0);
}

TEST_CASE("a removed value leaves the files, with its name and its earlier versions") {
  const Folder folder;
  ValueFile file(folder.path + "/values.db");
  std::string state;
  const auto save = [&](const std::string& channel, const std::string& bytes) {
    REQUIRE(file.answer(CopyOffered{0, std::exchange(state, "saved"), {{channel, bytes}}, "saved"})->outcome.ok());
  };
  for (int i = 1; i < 5; ++i) save(std::string(kSecret), filledWith(kSecret, 1500 * static_cast<std::size_t>(i)));
  save("other", "kept");
  while (file.needsScrub()) REQUIRE(file.scrub().ok());
  save(std::string(kSecret), "");
  REQUIRE(filesContain(folder, kSecret));
  while (file.needsScrub()) REQUIRE(file.scrub().ok());
  CHECK(!filesContain(folder, kSecret));
  CHECK(filesContain(folder, "kept"));
}

TEST_CASE("a value that was removed just before the node stopped leaves the files once the others are loaded") {
  const Folder folder;
  {
    ValueFile file(folder.path + "/values.db");
    REQUIRE(file.answer(CopyOffered{0, "", {{"a", std::string(kSecret)}}, "saved"})->outcome.ok());
  }
  SQLite::Database(folder.path + "/values.db", SQLite::OPEN_READWRITE)
      .exec("PRAGMA secure_delete = OFF; DELETE FROM value WHERE channel = 'a'");
  REQUIRE(filesContain(folder, kSecret));
  ValueFile file(folder.path + "/values.db");
  REQUIRE(file.answer(CopyWanted{.rows_from = ""})->rows.empty());
  while (file.needsScrub()) REQUIRE(file.scrub().ok());
  CHECK(!filesContain(folder, kSecret));
}

TEST_CASE("a removed value still leaves the files after an error has closed the database") {
  const Folder folder;
  ValueFile file(folder.path + "/values.db");
  REQUIRE(file.answer(CopyOffered{0, "", {{"a", std::string(kSecret)}}, "saved"})->outcome.ok());
  REQUIRE(file.answer(CopyOffered{0, "saved", {{"a", ""}}, "saved"})->outcome.ok());
  {
    SQLite::Database other(folder.path + "/values.db", SQLite::OPEN_READWRITE);
    const SQLite::Transaction lock(other, SQLite::TransactionBehavior::IMMEDIATE);
    REQUIRE(!file.answer(CopyOffered{0, "saved", {}, "saved"}).ok());
  }
  CHECK(file.needsScrub());
  while (file.needsScrub()) REQUIRE(file.scrub().ok());
  CHECK(!filesContain(folder, kSecret));
}

TEST_CASE("an erasure is reported as pending even if maintenance fails before it begins") {
  const Folder folder;
  const auto file = folder.open();
  add(*file, event("a", kSecret));
  finishErasing(*file);
  add(*file, deletionOf("a"));
  {
    SQLite::Database other(folder.path + "/events.db", SQLite::OPEN_READWRITE);
    const SQLite::Transaction lock(other, SQLite::TransactionBehavior::IMMEDIATE);
    REQUIRE(!file->runMaintenance().ok());
  }
  CHECK(file->takeStatus().erasing);
  finishErasing(*file);
  CHECK(!filesContain(folder, kSecret));
}
