#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sse/event.h"
#include "sse/journal.h"
#include "sse/presence.h"
#include "sse/result.h"
#include "sse/values.h"

/// The relay's frames, as values and as bytes: WIRE.md. No sockets and no clock. Decoders take any bytes, and every
/// view that they give points into those bytes. [any]
namespace sse::relay {

inline constexpr std::uint64_t kVersion = 2;
inline constexpr std::uint64_t kReleasedVersion = 1;             ///< of the builds b6a2ee9 and 76c26de: see v1/
inline constexpr std::size_t kMaxFrame = std::size_t{64} << 20;  ///< greatest body of a frame
inline constexpr std::size_t kMaxEventBody = kMaxFrame / 2;
inline constexpr std::size_t kMaxFromReceiver = std::size_t{64} << 10;  ///< greatest body of a receiver's frame
inline constexpr std::size_t kMaxGreeting = 4096;                       ///< greatest body before the peer is accepted
inline constexpr std::size_t kMaxCounted = 100;                         ///< channels in one Count
inline constexpr std::size_t kMaxPresent = 4096;                        ///< clients in one Present
inline constexpr std::size_t kMaxLost = 8192;                           ///< lost ranges in one Lost
inline constexpr std::size_t kFrameHead = 5;                            ///< u32 length of the body, u8 type

/// The name that the dialer asks for in `Upgrade`.
inline std::string protocolOf(std::uint64_t version) { return "sse-relay/" + std::to_string(version); }

enum class FrameType : std::uint8_t {
  Hello = 1,
  Proof = 2,
  Refuse = 3,
  ReleasedWant = 4,
  ReleasedEvents = 5,
  ReleasedHole = 6,
  ReleasedFilled = 7,
  Checkpoint = 8,
  Ack = 9,
  Ping = 10,
  Ask = 11,
  Answer = 12,
  ReleasedFloors = 13,
  Count = 14,
  Counts = 15,
  Present = 16,
  Taken = 17,
  Want = 18,
  Events = 19,
  Lost = 20,
  Caught = 21,
  LostWithRuns = 22,
  WantValues = 23,
  Values = 24,
  Lookup = 25,
  Stopping = 26,
};

using Nonce = std::array<char, 16>;
using ProofBytes = std::array<char, 32>;

/// The first frame in either direction.
struct Hello {
  /// What only sse-relay/1 says. The defaults are what every later version can.
  struct Released {
    bool young = false;            ///< started less than a minute ago
    bool counts = true;            ///< answers Count
    bool ages = true;              ///< reads an age
    bool roots = false;            ///< reads a root
    bool labels = true;            ///< reads EventKind::Several and EventKind::Restricted
    bool presence = true;          ///< reads Present
    std::optional<Tag> root = {};  ///< the process where the sender's history began
  };

  std::uint64_t version = kVersion;
  bool starting = false;  ///< a poor source: it does not serve yet, or is in its own first sync
  bool secret = false;    ///< has a cluster.secret
  bool runs = false;      ///< reads Loss::grown and Checkpoint::own_number
  bool values = false;    ///< keeps current values, and answers WantValues
  bool lookups = false;   ///< reads Lookup
  bool handover = false;  ///< reads Stopping
  Tag tag{};
  std::uint64_t head = 0;  ///< number of its newest own event; 0: it has published nothing
  std::string name;
  Nonce nonce{};
  std::optional<ProofBytes> proof;   ///< the sender's, if it has a secret
  std::optional<std::uint64_t> age;  ///< of the process, in ms
  Released released;
};

/// The receiver's proof.
struct Proof {
  ProofBytes bytes{};
};

/// The connection ends, and why.
struct Refuse {
  std::string reason;
};
inline constexpr std::string_view kLeaving = "the node is leaving";  ///< the reason of a node that is about to end

/// The receiver says what it has, and asks for what is beyond. It may ask again once Caught has answered.
struct Want {
  Scope scope = Scope::Own;         ///< All: the events of other epochs, too
  std::vector<Identity> have = {};  ///< its version vector
  std::vector<Tag> except = {};     ///< epochs that come by other links
};

/// Events in the sender's order. Its own events up to the position `next` have all been sent, or told as lost.
struct Events {
  std::uint64_t next = 0;
  std::vector<EventView> events;
};

/// Lost ranges. They come before the events that follow them.
struct Lost {
  std::vector<Loss> losses;
};

/// Every event up to these numbers has been sent, or told as lost.
struct Caught {
  bool answers = true;  ///< it ends the answer to a Want; false: the newest own events were lost later on
  std::vector<Identity> reached = {};
};

/// A frame that only sse-relay/1 has. v1/wire.h reads it.
struct ReleasedFrame {
  FrameType type = FrameType::ReleasedWant;
  std::string_view body;
};

/// A checkpoint of the sender's journal or of one it keeps for another node.
struct CheckpointFrame {
  Checkpoint checkpoint;
};

/// The receiver handed over `count` events on this connection, all up to `position`.
struct Ack {
  std::uint64_t position = 0;
  std::uint64_t count = 0;
};

struct Ping {
  static constexpr FrameType kType = FrameType::Ping;
};

/// Do you keep a checkpoint of `node` at or before `position`?
struct Ask {
  Tag node{};
  std::uint64_t position = 0;
};

/// The answer to the Ask with the same node and position.
struct Answer {
  Tag node{};
  std::uint64_t position = 0;
  std::optional<Checkpoint> checkpoint;
};

/// What does the node count? And how many subscribers has each of these channels?
struct Count {
  std::uint64_t ticket = 0;
  std::vector<std::string> channels;
};

/// The answer to the Count with the same ticket.
struct Counts {
  std::uint64_t ticket = 0;
  NodeCounts counts;
};

/// Clients of the sender that came or went.
struct Present {
  std::uint64_t ticket = 0;  ///< of the whole change, with its last part; else 0
  PresenceChange change;
};

/// The receiver has handed over the Present with this ticket.
struct Taken {
  std::uint64_t ticket = 0;
};

/// The text of a LookupSent.
struct Lookup {
  std::string text;
};

/// From a receiver: do not count on this node to keep your values. From a sender: copy this node's values now.
struct Stopping {
  static constexpr FrameType kType = FrameType::Stopping;
};

using Frame = std::variant<Hello, Proof, Refuse, Want, Events, Lost, Caught, CheckpointFrame, Ack, Ping, Ask, Answer,
                           Count, Counts, Present, Taken, ReleasedFrame, ValueQuery, ValuePage, Lookup, Stopping>;

/// Which frames may come.
struct FrameLimits {
  std::size_t body = kMaxGreeting;  ///< greatest of a body
  std::uint32_t never = 0;          ///< a bit for each type that does not come
};

constexpr std::uint32_t bitsOf(std::initializer_list<FrameType> types) {
  std::uint32_t bits = 0;
  for (const auto type : types) bits |= std::uint32_t{1} << static_cast<unsigned>(type);
  return bits;
}

/// What the two sides of an accepted link send.
inline constexpr FrameLimits kOfReceiver{
    kMaxFromReceiver,
    bitsOf({FrameType::Events, FrameType::Lost, FrameType::LostWithRuns, FrameType::Caught, FrameType::Checkpoint,
            FrameType::Counts, FrameType::Present, FrameType::ReleasedEvents, FrameType::ReleasedHole,
            FrameType::ReleasedFilled, FrameType::ReleasedFloors, FrameType::Values, FrameType::Lookup})};
inline constexpr FrameLimits kOfSender{
    kMaxFrame, bitsOf({FrameType::Proof, FrameType::Want, FrameType::Ack, FrameType::Count, FrameType::Taken,
                       FrameType::ReleasedWant, FrameType::WantValues})};

/// What stands at the front of received bytes.
struct FrameHead {
  FrameType type = FrameType::Ping;
  std::size_t size = 0;  ///< of the body behind the head
};

/// The head at the front of `bytes`, nothing where that is not whole yet, an error where no frame within `limits` can
/// begin like this.
Result<std::optional<FrameHead>> decodeHead(std::string_view bytes, const FrameLimits& limits);

/// One frame's body. Text of the error is fit for a log line.
Result<Frame> decodeBody(FrameType type, std::string_view body);

/// Appends one whole frame to `out`. `runs`: as in the Hello of the node that is to read it.
void encode(std::string& out, const Frame& frame, bool runs = false);

/// Whether the decoder of a peer takes this event. `labels`: as Hello::Released::labels.
bool isRelayable(const EventView& event, bool labels);

}  // namespace sse::relay
