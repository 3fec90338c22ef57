#include "api/protocol/event_selector.h"

#include <doctest/doctest.h>
#include <random>

#include "channel/frame.h"
#include "sse/base64.h"

using namespace sse;
using api::EventSelector;

namespace {

/// The event `number` of a channel, whose event before is `previous`.
channel::EntryRef editOf(std::string_view name, std::uint64_t number, std::uint64_t previous, bool ends = false,
                         std::uint64_t count = 2, std::uint64_t first_edit = 1) {
  using namespace channel;
  const EditMark mark{.has_event = true,
                      .ends = ends,
                      .ended = ends,
                      .count = count,
                      .previous_event = previous,
                      .first_edit = first_edit};
  const auto entry = entryOf(name, mark, EventKind::Channel, bodyOfBytes(std::to_string(number)));
  auto event = entry->view();
  event.id.number = number;
  return Entry::make(event, number);
}

std::string foundIn(std::vector<Reading::Stretch> stretches, const std::vector<channel::EntryRef>& entries,
                    std::uint64_t log_loss = 0) {
  EventSelector selector(std::move(stretches));
  selector.take(entries, true, log_loss);
  std::string text;
  for (const auto& event : selector.found.events) text += event.data + " ";
  const auto& found = selector.found;
  return text + (found.lost ? "lost" : found.gone ? "gone" : found.ended ? "ended" : "current");
}

}  // namespace

TEST_CASE("a read reports a loss if the predecessor of its next event is missing") {
  CHECK(foundIn({{"a", 7, 950}}, {editOf("a", 950, 7)}) == "950 current");
  CHECK(foundIn({{"a", 7, 950}}, {editOf("a", 950, 8)}) == "lost");
  CHECK(foundIn({{"a", 7, 8}}, {}) == "lost");
  CHECK(foundIn({{"a", 7, 7}}, {}) == "current");
  CHECK(foundIn({{"a", 0, 9}}, {editOf("a", 7, 0), editOf("a", 9, 8, true)}) == "7 lost");
}

TEST_CASE("a read stops if the channel continued without an event that the event log has lost") {
  CHECK(foundIn({{"a", 7, 950}}, {editOf("a", 8, 7), editOf("a", 950, 7)}, 900) == "8 lost");
  CHECK(foundIn({{"a", 8, 950}}, {editOf("a", 950, 7)}, 900) == "lost");
  CHECK(foundIn({{"a", 8, 950}}, {editOf("a", 950, 0)}, 900) == "lost");
}

TEST_CASE("a loss in the event log does not stop a read whose events are consecutive") {
  CHECK(foundIn({{"a", 7, 950}}, {editOf("a", 8, 7), editOf("a", 950, 8)}, 900) == "8 950 current");
  CHECK(foundIn({{"a", 4, 5}}, {editOf("a", 5, 0, false, 1, 0)}, 900) == "5 current");
  CHECK(foundIn({{"a", 4, 950}}, {editOf("a", 950, 0, false, 2, 5)}, 900) == "950 current");
  CHECK(foundIn({{"a", 920, 950}}, {editOf("a", 950, 7)}, 900) == "950 current");
}

TEST_CASE("a read covers each segment up to its last event, and the last segment to its end") {
  const std::vector<Reading::Stretch> fork{{"a", 0, 2}, {"b", 3, 5}};
  CHECK(foundIn(fork, {editOf("a", 2, 0), editOf("a", 3, 2, true), editOf("b", 5, 0), editOf("b", 6, 5, true)}) ==
        "2 5 6 ended");
  CHECK(foundIn(fork, {editOf("b", 5, 0)}) == "lost");
  CHECK(foundIn({{"a", 2, 2}}, {editOf("a", 9, 0, false, 1)}) == "gone");
}

TEST_CASE("arbitrary bytes survive encoding as event lines") {
  const std::vector<std::string> parts{
      "\r", "\n", "a", " ", "ü", std::string(1, '\0'), ": breaks r", "data: ", "event: base64", "\xFF"};
  std::mt19937 random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string bytes;
    for (auto size = random() % 7; size > 0; --size) bytes += parts[random() % parts.size()];
    const auto body = channel::bodyOfBytes(bytes);
    REQUIRE((body.find('\r') == std::string::npos && body.find("\n\n") == std::string::npos));
    REQUIRE(channel::bytesOf(body) == bytes);
    REQUIRE(channel::bytesOf(body + "\nevent: end\ndata: [DONE]\n") == bytes);
  }
  CHECK(base64::encode("fooba") == "Zm9vYmE=");
}
