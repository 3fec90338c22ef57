#include "api/export/export_scan.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <future>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "api/export/scans.h"
#include "core/api/world.h"

using namespace sse;
using namespace sse::test;

namespace {

using channel::Ending;
using channel::Step;

/// An export of an event log that the test fills. Each page of the log has one entry.
struct ExportedLog {
  ExportedLog() { book.journal.follow(tag, 0, book.now); }

  void add(const channel::EntryRef& entry) {
    auto event = entry->view();
    event.id = {tag, entries.size() + 1};
    entries.push_back(channel::Entry::make(event, book.journal.names().positionOf(event.id)));
    book.journal.appendForeign({&event, 1}, book.now);
  }
  void addEvent(std::string_view data) { add(channel::Entry::make(draft("c", data))); }
  void addMark(const channel::WriterMark& mark, std::optional<std::string_view> data = {}) {
    add(channel::entryOf("c", mark, {}, data));
  }
  void addDeletion() {
    auto deletion = draft("c", "");
    deletion.kind = EventKind::DeleteChannel;
    add(channel::Entry::make(deletion));
  }

  Result<void> step() {
    api::Scan::LogPage page;
    if (const auto need = scan.need(); need.kind == api::Scan::Need::Kind::Page) {
      page = {{entries.at(need.after - (entries.front()->position() - 1))},
              need.after + 1,
              std::min(lost, need.after + 1),
              fails};
    }
    return scan.advance(page, text);
  }
  /// Completes the export, and returns the data of each record, or else its type.
  std::vector<std::string> finish() {
    while (!scan.status().finished) REQUIRE(step());
    archive::Decoder decoder;
    std::vector<std::string> found;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      const auto record = decoder.add(line + "\n").value();
      const auto type = line.substr(9, line.find('"', 9) - 9);
      if (record) found.push_back(record->data.value_or(type));
    }
    REQUIRE(decoder.finish());
    return found;
  }

  const Tag tag = tagNamed("log");
  Book book;
  std::vector<channel::EntryRef> entries;
  std::uint64_t lost = 0;
  bool fails = false;
  api::ExportScan scan{book.journal, "test"};
  std::string text;
};

using ExportedRecords = std::vector<std::string>;
constexpr std::uint64_t kFirstWriter = std::uint64_t{1} << 32U;
constexpr std::uint64_t kSecondWriter = std::uint64_t{2} << 32U;

channel::WriterMark stepOfWriter(Step step, std::uint64_t writer, std::uint64_t count, std::uint64_t from = 0) {
  const auto ending = step == Step::End ? Ending::Done : Ending::None;
  const auto to = step == Step::Piece ? from + 1 : from;
  return {.step = step, .ending = ending, .run = 7, .writer = writer, .count = count, .key = 9, .from = from, .to = to};
}

}  // namespace

TEST_CASE("an export leaves out the marks and events that the rules for runs reject") {
  ExportedLog log;
  log.addMark(stepOfWriter(Step::Begin, kFirstWriter, 1));
  log.addMark(stepOfWriter(Step::Piece, kFirstWriter, 2, 0), "a");
  log.addMark(stepOfWriter(Step::Open, kSecondWriter, 1));
  log.addMark(stepOfWriter(Step::Piece, kFirstWriter, 3, 1), "of the replaced writer");
  log.addMark(stepOfWriter(Step::Piece, kSecondWriter, 2, 1), "b");
  log.addMark(stepOfWriter(Step::End, kSecondWriter, 3, 2));
  log.addMark(stepOfWriter(Step::Piece, kFirstWriter, 4, 2), "after the end");
  log.addEvent("published at the same moment as the end");
  CHECK(log.finish() == ExportedRecords{"run-start", "a", "b", "run-end"});
}

TEST_CASE("an export has a gap before a chunk that does not continue its run") {
  ExportedLog log;
  log.addMark(stepOfWriter(Step::Begin, kFirstWriter, 1));
  log.addMark(stepOfWriter(Step::Piece, kFirstWriter, 2, 0), "a");
  auto resent = stepOfWriter(Step::Piece, kSecondWriter, 2, 0);
  resent.to = 2;
  log.addMark(resent, "ab");
  CHECK(log.finish() == ExportedRecords{"run-start", "a", "gap", "ab"});
}

TEST_CASE("a chunk that was in flight when its channel was deleted is not exported") {
  ExportedLog log;
  log.addDeletion();
  log.addMark(stepOfWriter(Step::Piece, kFirstWriter, 5, 4), "late");
  log.addEvent("new");
  CHECK(log.finish() == ExportedRecords{"new"});
}

TEST_CASE("an export continues where it was after the log was unavailable") {
  ExportedLog log;
  log.addEvent("1");
  log.addEvent("2");
  REQUIRE(log.step());
  REQUIRE(log.step());
  log.fails = true;
  CHECK(log.step().error().code == Code::Unavailable);
  log.fails = false;
  CHECK(log.finish() == ExportedRecords{"1", "2"});
}

TEST_CASE("an export has one gap where the log has evicted events that it had not read") {
  ExportedLog log;
  for (const char* data : {"1", "2", "3", "4", "5"}) log.addEvent(data);
  REQUIRE(log.step());
  REQUIRE(log.step());
  log.lost = log.entries[0]->position();
  REQUIRE(log.step());
  CHECK_FALSE(log.scan.status().evicted_percent.has_value());
  log.lost = log.entries[3]->position();
  CHECK(log.finish() == ExportedRecords{"1", "2", "gap", "5"});
  CHECK(log.scan.status().evicted_percent == 40U);
}

TEST_CASE("an export ends with a gap if the log may have evicted a deletion") {
  ExportedLog log;
  log.addEvent("1");
  REQUIRE(log.step());
  REQUIRE(log.step());
  log.addEvent("2");
  log.lost = log.entries[1]->position();
  CHECK(log.finish() == ExportedRecords{"1", "gap"});
  CHECK(log.scan.status().evicted_percent == 0U);
}

TEST_CASE("an export fails if the log is replaced") {
  ExportedLog log;
  for (const char* data : {"1", "2"}) log.addEvent(data);
  REQUIRE(log.step());
  REQUIRE(log.step());
  log.book.journal.follow(tagNamed("other"), 0, log.book.now);
  CHECK(log.step().error().code == Code::Conflict);
}

TEST_CASE("the filter for runs remembers a limited number of closed channels, and every open run") {
  const Book book;
  api::RunFilter filter(book.journal.runs());
  std::uint64_t position = 0;
  const auto accepts = [&](const std::string& channel, const channel::WriterMark& mark) {
    const auto entry = channel::entryOf(channel, mark);
    auto event = entry->view();
    event.id = {kPeer, ++position};
    return filter.accepts(channel::Entry::make(event, position));
  };
  const auto begin = stepOfWriter(Step::Begin, kFirstWriter, 1);
  const auto end = stepOfWriter(Step::End, kFirstWriter, 2);
  REQUIRE(accepts("open", begin));
  constexpr auto kCount = 10 * api::RunFilter::kMaxClosed;
  for (std::size_t i = 1; i <= kCount; ++i) accepts(std::to_string(i), end);
  CHECK_FALSE(accepts("open", begin));
  CHECK_FALSE(accepts(std::to_string(kCount - api::RunFilter::kMaxClosed + 1), end));
  CHECK(accepts(std::to_string(kCount - api::RunFilter::kMaxClosed), end));
}

TEST_CASE("a node discards an export whose next page is not requested") {
  ApiWorld world;
  std::optional<api::Scans> scans;
  world.on([&] {
    world.node.offload = [](const auto& work) { work(); };
    for (int i = 0; i < 30; ++i) world.book.publish(std::to_string(i), std::string(100'000, 'x'));
    scans.emplace(api::Scans::Parts{world.node, world.bus, world.loop, world.cells, {}, Duration(1)});
  });
  const auto read = [&](const std::string& cursor) {
    std::promise<Result<api::Scans::Page>> page;
    scans->read({std::nullopt, cursor}, [&](auto result) { page.set_value(std::move(result)); });
    auto result = page.get_future().get();
    world.on([] {});  // the callback has returned
    return result;
  };
  const auto cursor = read("").value().cursor;
  REQUIRE_FALSE(cursor.empty());
  world.waitFor([&] { return world.cells.gauge("sse_api_exports", "", {}).value() == 0; });
  CHECK(read(cursor).error().code == Code::Conflict);
  world.on([&] { scans.reset(); });
}
