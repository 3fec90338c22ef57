#include "transport/relay/wire.h"

#include <doctest/doctest.h>
#include <random>

#include "sse/conformance/fake_journal.h"
#include "transport/relay/v1/wire.h"

using namespace sse;
using namespace sse::relay;
using sse::conformance::tagOf;

namespace {

bool endsWithCheckpoint(const Frame& frame) {
  const auto* answer = std::get_if<Answer>(&frame);
  return answer != nullptr ? answer->checkpoint.has_value() : std::holds_alternative<CheckpointFrame>(frame);
}

std::string bytesOf(const Frame& frame) {
  std::string bytes;
  encode(bytes, frame);
  return bytes;
}

/// Decodes one whole frame; the text of the error where it is none.
Result<Frame> parse(std::string_view bytes) {
  const auto head = decodeHead(bytes, {kMaxFrame});
  if (!head.ok()) return head.error();
  if (!*head || bytes.size() != kFrameHead + (*head)->size) return Error{Code::InvalidArgument, "not whole"};
  return decodeBody((*head)->type, bytes.substr(kFrameHead));
}

template <typename T>
T roundTrip(const T& value) {
  static std::string kept;  // views of the result point into it
  kept = bytesOf(value);
  auto decoded = parse(kept);
  REQUIRE(decoded.ok());
  REQUIRE(std::holds_alternative<T>(*decoded));
  CHECK(bytesOf(*decoded) == kept);
  return std::get<T>(std::move(*decoded));
}

EventView event(EventKind kind = EventKind::Channel) {
  EventView view;
  view.kind = kind;
  view.id = {tagOf("a"), 5};
  if (kind != EventKind::Broadcast) view.channel = "news";
  if (kind == EventKind::Client || kind == EventKind::CloseClient) view.client = "c1";
  view.publisher_id = "my id";
  view.idempotency = std::string_view("k\0y", 3);
  view.body = "event: x\ndata: 1\n";
  view.age_ms = 300;
  return view;
}

std::vector<Frame> samples() {
  const Checkpoint checkpoint{tagOf("b"), 1ULL << 63, {{tagOf("a"), 1}, {tagOf("b"), ~0ULL}}};
  Hello hello;
  hello.starting = hello.secret = true;
  hello.age = 300;
  hello.tag = tagOf("t");
  hello.head = 300;
  hello.name = "n1";
  hello.nonce.fill('n');
  hello.proof.emplace().fill('p');
  auto old = hello;
  old.version = kReleasedVersion;
  old.released.root = tagOf("r");
  return {
      hello,
      old,
      Proof{},
      ValueQuery{7, ~0ULL, {{tagOf("a"), 1}}},
      ValuePage{
          {{event(), event(EventKind::DeleteChannel)}, {}}, {3, 4}, 9, true, {{tagOf("a"), 5}}, {{tagOf("a"), 4}}, 2},
      Refuse{"why"},
      Want{},
      Want{Scope::All, checkpoint.highest, {tagOf("c"), tagOf("d")}},
      Events{9, {event(), event(EventKind::Broadcast), event(EventKind::CloseClient)}},
      Lost{{{"news", {tagOf("h"), 128}, 60'000}, {"", {tagOf("h"), 3}, kUnknownAge}}},
      Caught{true, checkpoint.highest},
      Caught{false},
      CheckpointFrame{checkpoint},
      Ack{16383, 16384},
      Ping{},
      Ask{tagOf("q"), 2},
      Answer{tagOf("q"), 2, checkpoint},
      Answer{tagOf("q"), 2, std::nullopt},
      Count{7, {"news", "a/b"}},
      Count{},
      Counts{7, {300, 2, 5, 1ULL << 40, 9, 1, {3, 0}}},
      Present{300, {true, {{"room/1", "ann", 1'797'880'000, "{}"}}, {{"b", "7", 0, ""}}}},
      Taken{300}};
}

std::string releasedBody(const released::Frame& frame) {
  std::string bytes;
  released::encode(bytes, frame);
  return bytes.substr(kFrameHead);
}

}  // namespace

TEST_CASE("every frame reads as it was written") {
  for (const auto& frame : samples()) std::visit([](const auto& value) { roundTrip(value); }, frame);
  for (const std::size_t version : {0, 1}) {
    const auto hello = roundTrip(std::get<Hello>(samples()[version]));
    CHECK(hello.starting);
    CHECK(hello.secret);
    CHECK(hello.head == 300);
    CHECK(hello.age == 300);
    CHECK(hello.name == "n1");
    CHECK(hello.proof.has_value());
  }
}

TEST_CASE("a look-up is frame 25 with its text as the body, and only a sender may send it") {
  const auto bytes = bytesOf(Lookup{"{}"});
  CHECK(bytes == std::string("\2\0\0\0\31{}", 7));
  CHECK(roundTrip(Lookup{"{}"}).text == "{}");
  CHECK(decodeHead(bytes, kOfSender).ok());
  CHECK(!decodeHead(bytes, kOfReceiver).ok());
}

TEST_CASE("feature 16 of a Hello says that the node reads look-ups") {
  Hello hello;
  hello.tag = tagOf("t");
  CHECK(!roundTrip(hello).lookups);
  hello.lookups = true;
  CHECK(roundTrip(hello).lookups);
  CHECK(bytesOf(hello).at(kFrameHead + 1) == 16);
}

TEST_CASE("an event keeps every field") {
  const auto events = roundTrip(Events{9, {event(EventKind::Client)}});
  CHECK(events.next == 9);
  REQUIRE(events.events.size() == 1);
  const auto& got = events.events[0];
  CHECK(got.kind == EventKind::Client);
  CHECK(got.id == Identity{tagOf("a"), 5});
  CHECK(got.channel == "news");
  CHECK(got.client == "c1");
  CHECK(got.age_ms == 300);
  CHECK(got.publisher_id == "my id");
  CHECK(got.idempotency.size() == 3);
  CHECK(got.body == "event: x\ndata: 1\n");
}

TEST_CASE("frames of sse-relay/1 read as they were written, and not when they are cut short or too long") {
  const std::vector<Identity> two{{tagOf("a"), 7}, {tagOf("b"), ~0ULL}};
  const std::pair<FrameType, released::Frame> frames[] = {
      {FrameType::ReleasedWant, released::Want{Scope::All, 7}},
      {FrameType::ReleasedWant, released::Want{Scope::Own, 7, 300}},
      {FrameType::ReleasedEvents, Events{9, {event(), event(EventKind::Broadcast)}}},
      {FrameType::ReleasedHole, released::Hole{two[0]}},
      {FrameType::ReleasedFilled, released::Filled{{tagOf("b"), 9, two}}},
      {FrameType::ReleasedFloors, Floors{two, two, {{"news", two}, {std::string(256, 'x'), two}, {"none", {}}}}}};
  for (const auto& [type, frame] : frames) {
    const auto body = releasedBody(frame);
    const auto decoded = released::decode(roundTrip(ReleasedFrame{type, body}));
    REQUIRE(decoded);
    CHECK(releasedBody(*decoded) == body);
    for (std::size_t size = 0; size < body.size(); ++size) CHECK(!released::decode({type, body.substr(0, size)}));
    CHECK(!released::decode({type, body + '\0'}));
  }
}

TEST_CASE("events that would harm a stream are refused") {
  const auto refused = [](auto change) {
    auto bad = event();
    change(bad);
    CHECK(!isRelayable(bad, true));
    return !parse(bytesOf(Events{1, {bad}})).ok();
  };
  const std::string long_name(257, 'x');
  CHECK(refused([](EventView& e) { e.kind = EventKind::Hole; }));
  CHECK(refused([](EventView& e) { e.kind = static_cast<EventKind>(200); }));
  CHECK(refused([](EventView& e) { e.id.number = 0; }));
  CHECK(refused([](EventView& e) { e.id.origin = tagOf("A"); }));
  CHECK(refused([](EventView& e) { e.channel = {}; }));
  CHECK(refused([](EventView& e) { e.client = "c"; }));
  CHECK(refused([](EventView& e) { e.kind = EventKind::Client; }));
  CHECK(refused([&](EventView& e) { e.channel = long_name; }));
  CHECK(refused([](EventView& e) { e.publisher_id = "a\nid: b"; }));
  CHECK(refused([](EventView& e) { e.body = "data: 1"; }));
  CHECK(refused([](EventView& e) { e.body = "\n"; }));
  CHECK(refused([](EventView& e) { e.body = "data: 1\n\ndata: 2\n"; }));
  CHECK(refused([](EventView& e) { e.body = "data: 1\r\n"; }));
}

TEST_CASE("a head is awaited, and refused by type and size") {
  CHECK(!*decodeHead(std::string_view("\1\0\0\0", 4), {10}));
  CHECK((*decodeHead(std::string_view("\7\0\0\0\12", 5), {10}))->size == 7);
  CHECK(!decodeHead(std::string_view("\7\0\0\0\0", 5), {10}).ok());
  CHECK(!decodeHead(std::string_view("\7\0\0\0\33", 5), {10}).ok());
  const auto large = decodeHead(std::string_view("\13\0\0\0\12", 5), {10});
  REQUIRE(!large.ok());
  CHECK(large.error().code == Code::TooLarge);
}

TEST_CASE("no frame reads when it is cut short or has a byte too many") {
  for (const auto& frame : samples()) {
    const auto bytes = bytesOf(frame);
    const auto head = **decodeHead(bytes, {kMaxFrame});
    const auto body = std::string_view(bytes).substr(kFrameHead);
    for (std::size_t size = 0; size < body.size(); ++size) CHECK(!decodeBody(head.type, body.substr(0, size)).ok());
    // One number may follow a checkpoint.
    CHECK(!decodeBody(head.type, std::string(body) + std::string(endsWithCheckpoint(frame) ? 2 : 1, '\0')).ok());
  }
}

TEST_CASE("what runs need is sent only to a node that reads it") {
  const auto passed = [](const Frame& frame, bool runs) {
    std::string bytes;
    encode(bytes, frame, runs);
    return *decodeBody((*decodeHead(bytes, {kMaxFrame}))->type, std::string_view(bytes).substr(kFrameHead));
  };
  const Lost lost{{{"run", {tagOf("a"), 7}, 0, true}}};
  const CheckpointFrame checkpoint{{tagOf("a"), 9, {}, 7}};
  for (const bool runs : {false, true}) {
    CHECK(std::get<Lost>(passed(lost, runs)).losses.at(0).grown == runs);
    CHECK(std::get<CheckpointFrame>(passed(checkpoint, runs)).checkpoint.own_number.has_value() == runs);
  }
}

TEST_CASE("a count beyond the bytes that follow takes no memory") {
  std::string body = "\1";
  body += "\xff\xff\xff\xff\xff\xff\xff\xff\xff\1";
  CHECK(!decodeBody(FrameType::Events, body).ok());
  CHECK(!decodeBody(FrameType::Checkpoint, "aaaaaaaa" + body).ok());
  const std::string count = body.substr(1);
  for (const auto type : {FrameType::Want, FrameType::Caught}) CHECK(!decodeBody(type, body).ok());
  CHECK(!decodeBody(FrameType::Lost, count).ok());
  const std::string none(1, '\0');
  const std::string one_channel = "\1\1c";
  CHECK(released::decode({FrameType::ReleasedFloors, none + none + none}));
  for (const auto& before : {std::string(), none, none + none, none + none + one_channel}) {
    CHECK(!released::decode({FrameType::ReleasedFloors, before + count}));
    CHECK(!released::decode({FrameType::ReleasedFloors, before + count + std::string(64, '\0')}));
    CHECK(!released::decode({FrameType::ReleasedFloors, before + "\2" + std::string("aaaaaaaa\1", 9)}));
  }
}

TEST_CASE("names of further channels that lack their last LF are refused") {
  auto wrong = event(EventKind::Several);
  wrong.more_channels = "a\nb";
  CHECK(!isRelayable(wrong, true));
  wrong.more_channels = "a\nb\n";
  CHECK(isRelayable(wrong, true));
}

TEST_CASE("any bytes decode or are refused, and what decodes encodes to something that decodes") {
  std::mt19937 random(42);
  const auto frames = samples();
  for (int round = 0; round < 20'000; ++round) {
    auto bytes = bytesOf(frames[random() % frames.size()]);
    for (auto flips = 1 + random() % 4; flips > 0; --flips) {
      bytes[kFrameHead - 1 + random() % (bytes.size() - kFrameHead + 1)] = static_cast<char>(random());
    }
    const auto head = decodeHead(bytes, {kMaxFrame});
    if (!head.ok()) continue;
    const auto decoded = decodeBody((*head)->type, std::string_view(bytes).substr(kFrameHead));
    if (decoded.ok()) CHECK(parse(bytesOf(*decoded)).ok());
  }
}

TEST_CASE("Stopping is an empty frame 26 that both sides may send, and feature 32 announces it") {
  const auto bytes = bytesOf(Stopping{});
  CHECK(bytes == std::string("\0\0\0\0\32", 5));
  CHECK(decodeHead(bytes, kOfSender).ok());
  CHECK(decodeHead(bytes, kOfReceiver).ok());
  Hello hello;
  hello.tag = tagOf("t");
  hello.handover = true;
  CHECK(roundTrip(hello).handover);
  CHECK(bytesOf(hello).at(kFrameHead + 1) == 32);
}
