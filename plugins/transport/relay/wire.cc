#include "transport/relay/wire.h"

#include <algorithm>

#include "transport/relay/v1/wire.h"
#include "transport/relay/values.h"

namespace sse::relay {
namespace {

using wire::frame;
using wire::isTag;
using wire::kMaxName;
using Input = wire::Reader;
using Output = wire::Writer;

constexpr std::size_t kMaxReason = 512;
constexpr std::size_t kMaxPresentChannel = 2048;  ///< a protocol may put a name with its percent escapes there
constexpr std::size_t kMaxAbout = 8192;
constexpr std::size_t kMaxPublisherId = 128;
constexpr std::size_t kMaxIdempotency = 1024;
constexpr std::size_t kMaxMoreChannels = std::size_t{64} << 10;

bool isPublisherId(std::string_view id) {
  return std::all_of(id.begin(), id.end(), [](char c) { return c >= 0x20 && c <= 0x7e; });
}

/// Whole lines and no empty one: it stays one event on the stream whatever it says.
bool isBody(std::string_view body) {
  if (body.empty()) return true;
  return body.front() != '\n' && body.back() == '\n' && body.find('\r') == std::string_view::npos &&
         body.find("\n\n") == std::string_view::npos;
}

constexpr bool hasLabels(EventKind kind) { return kind == EventKind::Several || kind == EventKind::Restricted; }

/// Names of channels, each with its LF.
bool areNames(std::string_view names) {
  bool good = names.empty() || names.ends_with('\n');
  forEachName(names, [&good](std::string_view name) { good = good && !name.empty() && name.size() <= kMaxName; });
  return good;
}

/// Whether channel and client are there exactly where the kind has them.
bool isAddressed(const EventView& event) {
  const bool client = event.kind == EventKind::Client || event.kind == EventKind::CloseClient;
  const bool channel = event.kind != EventKind::Broadcast;
  return event.channel.empty() != channel && event.client.empty() != client;
}

std::uint32_t readAge(Input& in) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(in.number(), kUnknownAge));
}

Hello readHello(Input& in) {
  Hello hello;
  hello.version = in.number();
  if (hello.version == kReleasedVersion) return released::readHello(in);
  const auto features = in.number();
  hello.starting = (features & 1) != 0;
  hello.secret = (features & 2) != 0;
  hello.runs = (features & 4) != 0;
  hello.values = (features & 8) != 0;
  hello.lookups = (features & 16) != 0;
  hello.handover = (features & 32) != 0;
  hello.tag = in.tag();
  hello.head = in.number();
  hello.age = in.number();
  hello.name = in.text(kMaxName);
  hello.nonce = in.array<16>();
  if (in.flag()) hello.proof = in.array<32>();
  return hello;
}

Events readEvents(Input& in) {
  Events events;
  events.next = in.number();
  const auto count = in.count(wire::kLeastEvent);
  events.events.reserve(count);
  for (std::size_t i = 0; i < count && in.good(); ++i) {
    auto& event = events.events.emplace_back(in.event());
    event.age_ms = readAge(in);
  }
  return events;
}

/// At the end of a frame.
Checkpoint readCheckpoint(Input& in) {
  auto checkpoint = in.checkpoint();
  if (in.good() && !in.done()) checkpoint.own_number = in.number();
  return checkpoint;
}

Lost readLost(Input& in, bool with_runs) {
  Lost lost;
  const auto count = in.number();
  if (count > kMaxLost) in.fail();
  for (std::size_t i = 0; i < count && in.good(); ++i) {
    lost.losses.push_back({std::string(in.text(kMaxName)), in.identity(), readAge(in), with_runs && in.flag()});
  }
  return lost;
}

Count readCount(Input& in) {
  Count asked;
  asked.ticket = in.number();
  const auto channels = in.number();
  if (channels > kMaxCounted) in.fail();
  for (std::size_t i = 0; i < channels && in.good(); ++i) asked.channels.emplace_back(in.text(kMaxName));
  return asked;
}

Counts readCounts(Input& in) {
  Counts told;
  told.ticket = in.number();
  auto& counts = told.counts;
  for (auto* number : {&counts.subscribers, &counts.channels, &counts.events_kept, &counts.bytes_kept,
                       &counts.published, &counts.delivered}) {
    *number = in.number();
  }
  const auto channels = in.number();
  if (channels > kMaxCounted) in.fail();
  for (std::size_t i = 0; i < channels && in.good(); ++i) counts.by_channel.push_back(in.number());
  return told;
}

std::vector<PresentClient> readClients(Input& in) {
  std::vector<PresentClient> clients;
  const auto count = in.number();
  if (count > kMaxPresent) in.fail();
  for (std::size_t i = 0; i < count && in.good(); ++i) {
    auto& client = clients.emplace_back();
    client.channel = in.text(kMaxPresentChannel);
    client.client = in.text(kMaxName);
    client.since = in.number();
    client.about = in.text(kMaxAbout);
  }
  return clients;
}

Present readPresent(Input& in) {
  Present present;
  present.ticket = in.number();
  present.change.whole = in.flag();
  present.change.here = readClients(in);
  present.change.gone = readClients(in);
  return present;
}

Want readWant(Input& in) {
  Want want{in.flag() ? Scope::All : Scope::Own, in.identities()};
  for (auto count = in.count(sizeof(Tag)); count > 0 && in.good(); --count) want.except.push_back(in.tag());
  return want;
}

Answer readAnswer(Input& in) {
  Answer answer;
  answer.node = in.tag();
  answer.position = in.number();
  if (in.flag()) answer.checkpoint = readCheckpoint(in);
  return answer;
}

ValuePage readValues(Input& in) {
  ValuePage page{.next = in.number(),
                 .more = in.flag(),
                 .reached = in.identities(),
                 .forgotten = in.identities(),
                 .missed = in.number()};
  for (auto count = in.count(wire::kLeastEvent); count > 0 && in.good(); --count) {
    page.batch.events.push_back(in.event());
    page.stamps.push_back(in.number());
  }
  return page;
}

Frame readFrame(FrameType type, Input& in) {
  switch (type) {
    case FrameType::Hello: return readHello(in);
    case FrameType::Proof: return Proof{in.array<32>()};
    case FrameType::Refuse: return Refuse{std::string(in.text(kMaxReason))};
    case FrameType::Want: return readWant(in);
    case FrameType::Events: return readEvents(in);
    case FrameType::Lost: return readLost(in, false);
    case FrameType::LostWithRuns: return readLost(in, true);
    case FrameType::Caught: return Caught{in.flag(), in.identities()};
    case FrameType::Checkpoint: return CheckpointFrame{readCheckpoint(in)};
    case FrameType::Ack: return Ack{in.number(), in.number()};
    case FrameType::Ping: return Ping{};
    case FrameType::Ask: {
      const auto asked = in.identity();
      return Ask{asked.origin, asked.number};
    }
    case FrameType::Answer: return readAnswer(in);
    case FrameType::Count: return readCount(in);
    case FrameType::Counts: return readCounts(in);
    case FrameType::Present: return readPresent(in);
    case FrameType::Taken: return Taken{in.number()};
    case FrameType::WantValues: return ValueQuery{in.number(), in.number(), in.identities()};
    case FrameType::Values: return readValues(in);
    case FrameType::Lookup: return Lookup{std::string(in.rest())};
    case FrameType::Stopping: return Stopping{};
    case FrameType::ReleasedWant:
    case FrameType::ReleasedEvents:
    case FrameType::ReleasedHole:
    case FrameType::ReleasedFilled:
    case FrameType::ReleasedFloors: return ReleasedFrame{type, in.rest()};
  }
  in.fail();
  return Ping{};
}

struct Encoder {
  std::string& out;
  bool runs;

  void operator()(const Hello& hello) const {
    frame(out, FrameType::Hello, [&](Output& to) {
      to.number(hello.version);
      if (hello.version == kReleasedVersion) return released::writeHello(to, hello);
      to.bits({hello.starting, hello.secret, hello.runs, hello.values, hello.lookups, hello.handover});
      to.array(hello.tag);
      to.number(hello.head);
      to.number(hello.age.value_or(0));
      to.text(std::string_view(hello.name).substr(0, kMaxName));
      to.array(hello.nonce);
      to.byte(hello.proof.has_value() ? 1 : 0);
      if (hello.proof) to.array(*hello.proof);
    });
  }
  void operator()(const Proof& proof) const {
    frame(out, FrameType::Proof, [&](Output& to) { to.array(proof.bytes); });
  }
  void operator()(const Refuse& refuse) const {
    frame(out, FrameType::Refuse, [&](Output& to) { to.text(std::string_view(refuse.reason).substr(0, kMaxReason)); });
  }
  void operator()(const Want& want) const {
    frame(out, FrameType::Want, [&](Output& to) {
      to.byte(want.scope == Scope::All ? 1 : 0);
      to.identities(want.have);
      to.number(want.except.size());
      for (const auto& epoch : want.except) to.array(epoch);
    });
  }
  void operator()(const Events& events) const {
    frame(out, FrameType::Events, [&](Output& to) {
      to.number(events.next);
      to.number(events.events.size());
      for (const auto& event : events.events) {
        to.event(event);
        to.number(event.age_ms);
      }
    });
  }
  void operator()(const Lost& lost) const {
    frame(out, runs ? FrameType::LostWithRuns : FrameType::Lost, [&](Output& to) {
      to.number(lost.losses.size());
      for (const auto& loss : lost.losses) {
        to.text(std::string_view(loss.channel).substr(0, kMaxName));
        to.identity(loss.upto);
        to.number(loss.age_ms);
        if (runs) to.byte(loss.grown ? 1 : 0);
      }
    });
  }
  void operator()(const Caught& caught) const {
    frame(out, FrameType::Caught, [&](Output& to) {
      to.byte(caught.answers ? 1 : 0);
      to.identities(caught.reached);
    });
  }
  void operator()(const Lookup& lookup) const {
    frame(out, FrameType::Lookup, [&](Output&) { out.append(lookup.text); });
  }
  void operator()(const ReleasedFrame& released) const {
    frame(out, released.type, [&](Output&) { out.append(released.body); });
  }
  void operator()(const CheckpointFrame& checkpoint) const {
    frame(out, FrameType::Checkpoint, [&](Output& to) { writeCheckpoint(to, checkpoint.checkpoint); });
  }
  void operator()(const Ack& ack) const {
    frame(out, FrameType::Ack, [&](Output& to) {
      to.number(ack.position);
      to.number(ack.count);
    });
  }
  /// Ping and Stopping, which have no body.
  template <typename Empty>
  void operator()(const Empty&) const {
    frame(out, Empty::kType, [](Output&) {});
  }
  void operator()(const Ask& ask) const {
    frame(out, FrameType::Ask, [&](Output& to) { to.identity({ask.node, ask.position}); });
  }
  void operator()(const Count& asked) const {
    frame(out, FrameType::Count, [&](Output& to) {
      to.number(asked.ticket);
      to.number(asked.channels.size());
      for (const auto& channel : asked.channels) to.text(channel);
    });
  }
  void operator()(const Counts& told) const {
    frame(out, FrameType::Counts, [&](Output& to) {
      const auto& counts = told.counts;
      for (const auto number : {told.ticket, counts.subscribers, counts.channels, counts.events_kept, counts.bytes_kept,
                                counts.published, counts.delivered}) {
        to.number(number);
      }
      to.number(counts.by_channel.size());
      for (const auto subscribers : counts.by_channel) to.number(subscribers);
    });
  }
  void operator()(const Present& present) const {
    frame(out, FrameType::Present, [&](Output& to) {
      to.number(present.ticket);
      to.byte(present.change.whole ? 1 : 0);
      for (const auto* clients : {&present.change.here, &present.change.gone}) {
        to.number(clients->size());
        for (const auto& client : *clients) {
          to.text(client.channel);
          to.text(client.client);
          to.number(client.since);
          to.text(client.about);
        }
      }
    });
  }
  void operator()(const ValueQuery& query) const {
    frame(out, FrameType::WantValues, [&](Output& to) {
      to.number(query.after);
      to.number(query.groups);
      to.identities(query.have);
    });
  }
  void operator()(const ValuePage& page) const {
    frame(out, FrameType::Values, [&](Output& to) {
      to.number(page.next);
      to.byte(page.more ? 1 : 0);
      to.identities(page.reached);
      to.identities(page.forgotten);
      to.number(page.missed);
      const auto& events = page.batch.events;
      const auto fits = [](const EventView& event) { return isRelayable(event, true); };
      to.number(static_cast<std::uint64_t>(std::ranges::count_if(events, fits)));
      for (std::size_t i = 0; i < events.size(); ++i) {
        if (!fits(events[i])) continue;
        to.event(events[i]);
        to.number(page.stamps[i]);
      }
    });
  }
  void operator()(const Taken& taken) const {
    frame(out, FrameType::Taken, [&](Output& to) { to.number(taken.ticket); });
  }
  void operator()(const Answer& answer) const {
    frame(out, FrameType::Answer, [&](Output& to) {
      to.identity({answer.node, answer.position});
      to.byte(answer.checkpoint.has_value() ? 1 : 0);
      if (answer.checkpoint) writeCheckpoint(to, *answer.checkpoint);
    });
  }

 private:
  void writeCheckpoint(Output& to, const Checkpoint& checkpoint) const {
    to.checkpoint(checkpoint);
    if (runs && checkpoint.own_number) to.number(*checkpoint.own_number);
  }
};

}  // namespace

EventView wire::Reader::event() {
  EventView event;
  const auto kind = byte();
  if (kind > static_cast<std::uint8_t>(EventKind::Restricted)) fail();
  event.kind = static_cast<EventKind>(kind);
  event.id = identity();
  event.channel = text(kMaxName);
  event.client = text(kMaxName);
  event.publisher_id = text(kMaxPublisherId);
  event.idempotency = text(kMaxIdempotency);
  event.body = text(kMaxEventBody);
  if (hasLabels(event.kind)) event.more_channels = text(kMaxMoreChannels);
  if (!isRelayable(event, true)) fail();
  return event;
}

void wire::Writer::event(const EventView& event) {
  byte(static_cast<std::uint8_t>(event.kind));
  identity(event.id);
  text(event.channel);
  text(event.client);
  text(event.publisher_id);
  text(event.idempotency);
  text(event.body);
  if (hasLabels(event.kind)) text(event.more_channels);
}

bool isRelayable(const EventView& event, bool labels) {
  const bool known = event.kind < EventKind::Hole || (labels && hasLabels(event.kind));
  return known && event.more_channels.size() <= kMaxMoreChannels && areNames(event.more_channels) &&
         (event.more_channels.empty() || hasLabels(event.kind)) && event.id.number != 0 && isTag(event.id.origin) &&
         isAddressed(event) && event.channel.size() <= kMaxName && event.client.size() <= kMaxName &&
         event.publisher_id.size() <= kMaxPublisherId && event.idempotency.size() <= kMaxIdempotency &&
         isPublisherId(event.publisher_id) && event.body.size() <= kMaxEventBody && isBody(event.body);
}

Result<std::optional<FrameHead>> decodeHead(std::string_view bytes, const FrameLimits& limits) {
  if (bytes.size() < kFrameHead) return std::optional<FrameHead>();
  std::size_t size = 0;
  for (std::size_t i = 0; i < 4; ++i) size |= static_cast<std::size_t>(static_cast<unsigned char>(bytes[i])) << (8 * i);
  const auto type = static_cast<std::uint8_t>(bytes[4]);
  if (type < static_cast<std::uint8_t>(FrameType::Hello) || type > static_cast<std::uint8_t>(FrameType::Stopping)) {
    return Error{Code::InvalidArgument, "frame: expected a type from 1 to 26, got " + std::to_string(type)};
  }
  if ((limits.never & bitsOf({static_cast<FrameType>(type)})) != 0) {
    return Error{Code::InvalidArgument, "frame: type " + std::to_string(type) + " is not allowed from this side"};
  }
  if (size > limits.body) {
    return Error{Code::TooLarge,
                 "frame: expected at most " + std::to_string(limits.body) + " bytes, got " + std::to_string(size)};
  }
  return std::optional<FrameHead>(FrameHead{static_cast<FrameType>(type), size});
}

Result<Frame> decodeBody(FrameType type, std::string_view body) {
  Input in(body);
  auto decoded = readFrame(type, in);
  if (in.done()) return decoded;
  return Error{Code::InvalidArgument, "frame of type " + std::to_string(static_cast<int>(type)) + " and " +
                                          std::to_string(body.size()) + " bytes is malformed"};
}

void encode(std::string& out, const Frame& frame, bool runs) { std::visit(Encoder{out, runs}, frame); }

}  // namespace sse::relay
