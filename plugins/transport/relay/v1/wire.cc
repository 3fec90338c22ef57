#include "transport/relay/v1/wire.h"

#include <utility>

namespace sse::relay::released {
namespace {

constexpr std::uint64_t kYoungMs = 60'000;
constexpr std::size_t kMinFloor = 1 + 1;  // minimum encoded size: an empty channel name and a count

// In a receiver's Hello, the age field holds these capability flags instead.
constexpr std::uint64_t kReadsLabels = 1;
constexpr std::uint64_t kReadsPresence = 2;

Want readWant(wire::Reader& in) {
  const auto flags = in.byte();
  if (flags > 3) in.fail();
  Want want{(flags & 1) != 0 ? Scope::All : Scope::Own, in.number()};
  if ((flags & 2) != 0) want.age = in.number();
  return want;
}

Events readEvents(wire::Reader& in) {
  Events events{in.number(), {}};
  for (auto count = in.count(wire::kLeastEvent); count > 0 && in.good(); --count) events.events.push_back(in.event());
  return events;
}

Floors readFloors(wire::Reader& in) {
  Floors floors{in.identities(), in.identities(), {}};
  for (auto count = in.count(kMinFloor); count > 0 && in.good(); --count) {
    auto channel = std::string(in.text(wire::kMaxName));
    floors.channels.emplace_back(std::move(channel), in.identities());
  }
  return floors;
}

Frame readFrame(FrameType type, wire::Reader& in) {
  if (type == FrameType::ReleasedWant) return readWant(in);
  if (type == FrameType::ReleasedEvents) return readEvents(in);
  if (type == FrameType::ReleasedHole) return Hole{in.identity()};
  if (type == FrameType::ReleasedFilled) return Filled{in.checkpoint()};
  return readFloors(in);
}

struct Encoder {
  std::string& out;

  void operator()(const Want& want) const {
    wire::frame(out, FrameType::ReleasedWant, [&](wire::Writer& to) {
      to.bits({want.scope == Scope::All, want.age.has_value()});
      to.number(want.after);
      if (want.age) to.number(*want.age);
    });
  }
  void operator()(const Events& events) const {
    wire::frame(out, FrameType::ReleasedEvents, [&](wire::Writer& to) {
      to.number(events.next);
      to.number(events.events.size());
      for (const auto& event : events.events) to.event(event);
    });
  }
  void operator()(const Hole& hole) const {
    wire::frame(out, FrameType::ReleasedHole, [&](wire::Writer& to) { to.identity(hole.id); });
  }
  void operator()(const Filled& filled) const {
    wire::frame(out, FrameType::ReleasedFilled, [&](wire::Writer& to) { to.checkpoint(filled.checkpoint); });
  }
  void operator()(const Floors& floors) const {
    wire::frame(out, FrameType::ReleasedFloors, [&](wire::Writer& to) {
      to.identities(floors.reached);
      to.identities(floors.everywhere);
      to.number(floors.channels.size());
      for (const auto& [channel, lost] : floors.channels) {
        to.text(std::string_view(channel).substr(0, wire::kMaxName));
        to.identities(lost);
      }
    });
  }
};

void describe(Hello& ours) {
  ours.released.young = ours.age < kYoungMs;
  ours.released.roots = true;
}

}  // namespace

std::optional<Frame> decode(const ReleasedFrame& frame) {
  wire::Reader in(frame.body);
  auto decoded = readFrame(frame.type, in);
  return in.done() ? std::optional(std::move(decoded)) : std::nullopt;
}

void encode(std::string& out, const Frame& frame) { std::visit(Encoder{out}, frame); }

Hello readHello(wire::Reader& in) {
  Hello hello;
  hello.version = kReleasedVersion;
  const auto flags = in.byte();
  hello.starting = (flags & 1) != 0;
  hello.released.young = (flags & 2) != 0;
  hello.secret = (flags & 4) != 0;
  hello.released.counts = (flags & 8) != 0;
  hello.released.ages = (flags & 16) != 0;
  hello.released.roots = (flags & 64) != 0;
  hello.tag = in.tag();
  hello.head = in.number();
  hello.name = in.text(wire::kMaxName);
  hello.nonce = in.array<16>();
  if (in.flag()) hello.proof = in.array<32>();
  if ((flags & 32) != 0) hello.age = in.number();
  if ((flags & 128) != 0) hello.released.root = in.tag();
  return hello;
}

void writeHello(wire::Writer& to, const Hello& hello) {
  const auto& more = hello.released;
  to.bits({hello.starting, more.young, hello.secret, more.counts, more.ages, hello.age.has_value(), more.roots,
           more.root.has_value()});
  to.array(hello.tag);
  to.number(hello.head);
  to.text(std::string_view(hello.name).substr(0, wire::kMaxName));
  to.array(hello.nonce);
  to.byte(hello.proof.has_value() ? 1 : 0);
  if (hello.proof) to.array(*hello.proof);
  if (hello.age) to.number(*hello.age);
  if (more.root) to.array(*more.root);
}

void openHello(Hello& ours) {
  describe(ours);
  ours.age = kReadsLabels + kReadsPresence;
}

/// A v1 node copies everything from a new peer, unless it knows the *root* of that peer's history, which is the process
/// in which that history began. This node therefore names the v1 node itself as the root, so that the v1 node requests
/// only this node's own events. The root is omitted only for a starting node, which needs the full copy.
void answerHello(Hello& theirs, Hello& ours) {
  const auto reads = std::exchange(theirs.age, std::nullopt).value_or(0);
  theirs.released.labels = (reads & kReadsLabels) != 0;
  theirs.released.presence = (reads & kReadsPresence) != 0;
  describe(ours);
  if (!theirs.released.ages) ours.age.reset();
  if (theirs.released.roots && !theirs.starting) ours.released.root = theirs.tag;
}

}  // namespace sse::relay::released
