#include "archive/to_entries.h"

#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "archive/from_entry.h"

namespace sse::archive {
namespace {

using Kind = Record::Type;
using Records = std::vector<Record>;

constexpr std::int64_t kNowMs = 1'000'000;

Record eventIn(const char* channel, const char* data) { return {.channels = {channel}, .data = data}; }
Record valueIn(const char* channel, const char* data) {
  return {.type = Kind::Value, .channels = {channel}, .data = data};
}
Record startIn(const char* channel, std::uint32_t ttl_ms = 0) {
  return {.type = Kind::RunStart, .channels = {channel}, .ttl_ms = ttl_ms};
}
Record chunkIn(const char* channel, const char* data) {
  return {.type = Kind::RunChunk, .channels = {channel}, .data = data};
}
Record endIn(const char* channel) {
  return {.type = Kind::RunEnd, .channels = {channel}, .ending = channel::Ending::Done, .ended_ms = kNowMs - 5000};
}
Record deletionOf(const char* channel) { return {.type = Kind::Deletion, .channels = {channel}}; }
Record gapIn(const char* channel) { return {.type = Kind::Gap, .channels = {channel}}; }

/// Returns what an export would contain after importing `file`, without its values. Channels below `s/` have values.
Records imported(const Records& file, bool keeps_ids = false) {
  Inventory inventory(kNowMs);
  for (const auto& record : file) inventory.add(record);
  EntryConverter converter(inventory, {keeps_ids, true, [](std::string_view name) { return name.starts_with("s/"); }});
  EntryConverter::Entries entries;
  for (const auto& record : file) converter.add(record, entries);
  converter.finish(entries);
  Records result;
  for (const auto& entry : entries) result.push_back(recordOf(*entry).value_or(Record{.event = "not exported"}));
  return result;
}

TEST_CASE("events and finished runs are imported unchanged") {
  const Records file{
      {.channels = {"news"}, .id = "7", .event = "created", .data = "two\nlines", .retry_ms = 500},
      {.channels = {"a", "b"}, .restricted = true, .data = "retry: 1"},
      {.channels = {"a"}, .client = "tab", .data = ""},
      {.retry_ms = 3},
      startIn("chat", 60'000),
      chunkIn("chat", ""),
      eventIn("chat", "posted between chunks"),
      endIn("chat"),
      startIn("chat"),
      {.type = Kind::RunEnd, .channels = {"chat"}, .data = "why", .ending = channel::Ending::Lost, .ended_ms = 9}};
  CHECK(imported(file, true) == file);
}

TEST_CASE("publishers' IDs are dropped unless they are to be kept") {
  CHECK(imported({{.channels = {"a"}, .id = "7", .data = "1"}}) == Records{eventIn("a", "1")});
}

TEST_CASE("a deletion cancels the earlier events of its channel only") {
  const Records file{eventIn("a", "1"), {.channels = {"a", "b"}, .data = "2"}, deletionOf("a"), eventIn("a", "3")};
  CHECK(imported(file) == Records{eventIn("b", "2"), eventIn("a", "3")});
}

TEST_CASE("no part of a run is imported unless all of it can be") {
  const Record gap_everywhere{.type = Kind::Gap};
  const std::vector<Records> files{{startIn("r"), chunkIn("r", "open"), eventIn("r", "posted")},
                                   {eventIn("r", "posted"), chunkIn("r", "start evicted"), endIn("r")},
                                   {startIn("r"), chunkIn("r", "1"), gapIn("r"), chunkIn("r", "3"), endIn("r")},
                                   {startIn("r"), chunkIn("r", "1"), gap_everywhere, endIn("r")},
                                   {startIn("r"), chunkIn("r", "1"), deletionOf("r"), chunkIn("r", "2"), endIn("r")},
                                   {startIn("r", 5000), chunkIn("r", "expired"), endIn("r")},
                                   {startIn("r"), chunkIn("r", "replaced by an open run"), endIn("r"), startIn("r")}};
  for (const auto& file : files) CHECK(imported(file).empty());
}

TEST_CASE("a run whose end was lost does not affect the next one") {
  const Records next{startIn("r"), chunkIn("r", "2"), endIn("r")};
  Records file{startIn("r"), chunkIn("r", "1")};
  file.insert(file.end(), next.begin(), next.end());
  CHECK(imported(file) == next);
}

TEST_CASE("an ordinary event after a run replaces the run, which would reject it") {
  CHECK(imported({startIn("r"), endIn("r"), eventIn("r", "later")}) == Records{eventIn("r", "later")});
}

TEST_CASE("a gap is kept in each channel that has events before it") {
  const Record gap_everywhere{.type = Kind::Gap};
  const Records file{eventIn("a", "1"), gap_everywhere, gapIn("a"), gapIn("b"), eventIn("a", "3"), eventIn("b", "4")};
  CHECK(imported(file) == Records{eventIn("a", "1"), gapIn("a"), eventIn("a", "3"), eventIn("b", "4")});
}

TEST_CASE("a gap is also kept if a client can reach it from a kept ID in another channel") {
  const Record with_id{.channels = {"a"}, .id = "7", .data = "1"};
  const Records file{gapIn("c"), with_id, gapIn("b"), gapIn("b"), gapIn("r"), startIn("r"), endIn("r")};
  CHECK(imported(file, true) == Records{with_id, gapIn("b"), startIn("r"), endIn("r")});
  CHECK(imported(file) == Records{eventIn("a", "1"), startIn("r"), endIn("r")});
}

TEST_CASE("the values of the file take precedence over its history") {
  const Records file{eventIn("s/same", "1"), eventIn("s/newer", "1"), eventIn("s/gone", "1"),
                     valueIn("s/same", "1"), valueIn("s/newer", "2"), valueIn("s/old", "0")};
  const Record removal{.channels = {"s/gone"}, .event = "sse-cluster-removed", .data = R"({"channel":"s/gone"})"};
  CHECK(imported(file) == Records{file[0], file[1], file[2], eventIn("s/newer", "2"), eventIn("s/old", "0"), removal});
}

TEST_CASE("history from before a group had values is left out if the group would reject it") {
  const Records file{{.channels = {"s/1"}, .restricted = true, .data = "1"},
                     {.channels = {"a", "s/1"}, .data = "2"},
                     {.channels = {"s/1"}, .event = "reset", .data = "3"},
                     startIn("s/2"),
                     endIn("s/2")};
  CHECK(imported(file).empty());
}

}  // namespace
}  // namespace sse::archive
