#include "sse/pack.h"

#include <doctest/doctest.h>
#include <random>

#include "sse/log_outbox.h"

namespace {

using sse::EventView;
using Pieces = std::vector<EventView>;

constexpr std::string_view kPieceMark{"0123456789abcdef\1\0\0......", 25};

Pieces piecesOf(std::size_t count, std::string_view body = "data: 1\n") {
  EventView piece;
  piece.channel = "run";
  piece.idempotency = kPieceMark;
  piece.body = body;
  Pieces pieces(count, piece);
  return pieces;
}

Pieces unpacked(std::string_view bytes, std::uint64_t number) {
  auto pack = piecesOf(1, bytes).front();
  pack.id.number = number;
  Pieces events;
  sse::pack::unpack(pack, events);
  return events;
}

}  // namespace

TEST_CASE("the stored bytes of a pack do not change, and its chunks are numbered back from the last one") {
  const std::string body(300, 'x');
  const auto one = std::string("\x19\0", 2).append(kPieceMark).append("\x2c\x01").append(body);
  const auto stored = one + one;
  CHECK(sse::pack::encode(piecesOf(2, body)) == stored);
  const auto events = unpacked(stored, 12);
  REQUIRE(events.size() == 2);
  CHECK(events[0].id.number == 11);
  CHECK(events[1].id.number == 12);
  CHECK(events[0].idempotency == kPieceMark);
  CHECK(events[1].body == body);
}

TEST_CASE("a pack ends at its limits, at another channel, and before an event that is not a chunk") {
  CHECK(sse::pack::countFitting(piecesOf(2560)) == 256);
  CHECK(sse::pack::countFitting(piecesOf(9, std::string(20'000, 'x'))) == 3);
  CHECK(sse::pack::countFitting(piecesOf(9, std::string(700'000, 'x'))) == 1);
  auto pieces = piecesOf(9);
  pieces[5].channel = "other";
  CHECK(sse::pack::countFitting(pieces) == 5);
  pieces[3].idempotency = {};
  CHECK(sse::pack::countFitting(pieces) == 3);
}

TEST_CASE("a damaged pack is one hole, or chunks that end at its number") {
  const auto whole = sse::pack::encode(piecesOf(3));
  for (const auto& bytes : {std::string(), whole + "x", sse::pack::encode(piecesOf(257))}) {
    CHECK(unpacked(bytes, 999).front().kind == sse::EventKind::Hole);
  }
  CHECK(unpacked(whole, 2).front().kind == sse::EventKind::Hole);
  for (unsigned seed = 1; seed <= 2000; ++seed) {
    std::mt19937 random(seed);
    auto bytes = whole;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    const auto events = unpacked(bytes, 7);
    REQUIRE(events.back().id.number == 7);
    REQUIRE((events[0].kind == sse::EventKind::Hole ? events.size() == 1 : sse::pack::encode(events) == bytes));
  }
}

TEST_CASE("all chunks of a pack receive its outcome, in order") {
  sse::LogOutbox outbox({.name = "log", .patience = sse::Duration(1000), .packs = true});
  outbox.offer({1, {piecesOf(3), {}}}, {});
  outbox.offer({4, {piecesOf(2), {}}}, {});
  std::vector<std::uint64_t> sent;
  while (const auto next = outbox.next({})) sent.push_back(next->ticket);
  CHECK(sent == std::vector<std::uint64_t>{3, 5});
  outbox.accept(3, {{}, 12}, false);
  outbox.loseAll();
  outbox.rejectLost();
  std::string told;
  const auto taken = outbox.outcomes().value_or(sse::EventsTaken());
  for (const auto& each : taken.outcomes)
    told += std::to_string(each.ticket) + ":" + std::to_string(each.id.number) + " ";
  CHECK(told == "1:10 2:11 3:12 4:0 5:0 ");
  CHECK(outbox.empty());
}
