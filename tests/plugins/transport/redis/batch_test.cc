#include "transport/redis/batch.h"

#include <doctest/doctest.h>
#include <random>

#include "batch_checks.h"
#include "transport/redis/outgoing_batch.h"

using namespace sse;
using namespace sse::redis;

namespace {

constexpr Tag kBatchLog{'l', 'o', 'g', 'l', 'o', 'g', 'l', '1'};

EventView eventFor(EventKind kind, std::string_view channel, std::string_view body) {
  EventView event;
  event.kind = kind;
  event.channel = channel;
  event.body = body;
  return event;
}

std::vector<EventView> sampleEvents() {
  static const std::string mark(300, 'm');
  std::vector events{eventFor(EventKind::Channel, "news", "data: 1\n"), eventFor(EventKind::Broadcast, "", "data: 2\n"),
                     eventFor(EventKind::Client, "news", "data: 3\n"),
                     eventFor(EventKind::Several, "news", "data: 4\n"), eventFor(EventKind::DeleteChannel, "run", "")};
  events[0].publisher_id = "order-17";
  events[2].client = "bob";
  events[3].more_channels = "sport\nweather\n";
  events[4].idempotency = mark;
  return events;
}

std::string encoded(const std::vector<EventView>& events) {
  BatchEncoder encoder;
  for (const auto& event : events) encoder.add(event);
  return encoder.finish();
}

std::vector<EventView> decoded(std::string_view batch, std::uint64_t count) {
  std::vector<EventView> events;
  decodeBatch(batch, {kBatchLog, 100}, count, events);
  return events;
}

}  // namespace

TEST_CASE("the events of a batch are read as they were stored, and numbered back from the last one") {
  const auto events = sampleEvents();
  const auto batch = encoded(events);
  const auto read = decoded(batch, events.size());
  REQUIRE(read.size() == events.size());
  for (std::size_t i = 0; i < read.size(); ++i) {
    CHECK(test::haveSameContent(read[i], events[i]));
    CHECK(read[i].id == Identity{kBatchLog, 96 + i});
  }
}

TEST_CASE("the stored bytes of a batch do not change") {
  using namespace std::string_view_literals;
  CHECK(encoded({eventFor(EventKind::Channel, "c", "x")}) ==
        "\0\0\0\0\1\0\0\0\x10\0\0\0\x1b\0\0\0\1\2\0\0\0c\n\0\0\0x"sv);
}

TEST_CASE("a batch keeps the key of an input, but no ordinary idempotency key") {
  const auto input_key = std::string(kInputKey) + "12345678901234567890";
  std::vector events(2, eventFor(EventKind::Channel, "news", "data: 1\n"));
  events[0].idempotency = "123456789012345678901234";
  events[1].idempotency = input_key;
  const auto batch = encoded(events);
  CHECK(decoded(batch, 2).at(0).idempotency.empty());
  CHECK(decoded(batch, 2).at(1).idempotency == input_key);
}

TEST_CASE("a truncated batch, or one with a different count, has a hole for each number") {
  const auto batch = encoded(sampleEvents());
  for (std::size_t size = 0; size <= batch.size(); ++size) {
    const std::size_t count = size == batch.size() ? 4 : 5;
    auto read = decoded(std::string_view(batch).substr(0, size), count);
    REQUIRE(read.size() == count);
    mergeHoles(read);
    REQUIRE(read.size() == 1);
    CHECK(read[0].kind == EventKind::Hole);
    CHECK(read[0].id.number == 100);
  }
}

TEST_CASE("only holes with consecutive numbers are merged") {
  std::vector<EventView> events;
  for (const auto number : {1U, 2U, 3U, 4U, 5U, 7U, 8U, 9U}) events.push_back(holeAt({{}, number}));
  events[0].kind = events[3].kind = events[7].kind = EventKind::Channel;
  mergeHoles(events);
  std::vector<std::uint64_t> numbers(events.size());
  std::ranges::transform(events, numbers.begin(), [](const EventView& event) { return event.id.number; });
  CHECK(numbers == std::vector<std::uint64_t>{1, 3, 4, 5, 8, 9});
}

TEST_CASE("an erased record is skipped, and one of an unknown kind is a hole") {
  auto batch = encoded({eventFor(EventKind::Channel, "c", "x")});
  batch[16] = 100;
  CHECK(decoded(batch, 1).at(0).kind == EventKind::Hole);
  batch.replace(16, 11, 11, '\0');
  CHECK(decoded(batch, 1).empty());
}

TEST_CASE("the decoder stays within randomly damaged batches") {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): failures must be repeatable
  const auto intact = encoded(sampleEvents());
  for (int round = 0; round < 20'000; ++round) {
    auto batch = intact;
    for (auto changes = 1 + random() % 3; changes > 0; --changes) batch[random() % 160] = static_cast<char>(random());
    REQUIRE_MESSAGE(test::decodesSafely(batch, 5), round);
  }
}

TEST_CASE("an outgoing batch names its tickets as ranges, and holds each key once") {
  OutgoingBatch batch([](std::string_view) { return false; });
  auto event = eventFor(EventKind::Channel, "c", "x");
  for (const auto ticket : {7U, 8U, 9U, 12U}) CHECK(batch.add(ticket, event));
  event.idempotency = "123456789012345678901234";
  CHECK(batch.add(13, event));
  event.idempotency = "1234567890123456 other  ";
  CHECK_FALSE(batch.add(14, event));
  std::vector<std::string_view> words;
  batch.appendArguments("node.", words);
  CHECK(words.at(1) == "node.7-9,12-13");
  std::vector<std::uint64_t> tickets;
  forEachTicket("7-9,12-13", 5, [&](std::uint64_t ticket) { tickets.push_back(ticket); });
  CHECK(tickets == batch.tickets());
}
