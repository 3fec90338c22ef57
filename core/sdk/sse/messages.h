#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "sse/loop.h"
#include "sse/presence.h"
#include "sse/result.h"

/// Every message of the bus. Each is delivered on the control thread; `kTopic` ends in its revision.
namespace sse {

/// The journal grew; coalesced, so `head` may be several entries further than in the message before.
/// Published by: the journal's writers. For: transports.
struct EventsAppended {
  static constexpr std::string_view kTopic = "journal.appended/1";
  std::uint64_t head = 0;
};

/// Events that a peer handed over, in its order. The node drops an event if it has that number of its epoch, or a
/// higher one. Published by: transports. For: kernel.
struct PeerEvents {
  static constexpr std::string_view kTopic = "transport.events/2";
  std::string peer;  ///< for people: the peer's name or address
  EventBatch batch;
  /// A lost range before the batch, in all channels. Events of this epoch up to this number are not taken any more.
  std::optional<Identity> hole;
  bool fill = false;              ///< a part of a sync: a starting node waits as long as such parts come
  std::vector<Loss> losses = {};  ///< lost ranges before the batch. They raise no number
};

/// A peer has sent all that it had of some epochs, or has told it as lost. Later events of them are news, however old.
/// Also sent when a link ends, with no epochs: history that was held back is added then. Published by: transports.
/// For: kernel.
struct PeerCaught {
  static constexpr std::string_view kTopic = "transport.caught/1";
  std::vector<Identity> reached;  ///< for each epoch, the number of the peer's newest event; 0: there was none
};

/// Whether this node is copying events that peers had before it asked. Returning clients wait meanwhile, and so does
/// the start. Published by: transports, each time it changes. For: cluster, resume.
struct SyncChanged {
  static constexpr std::string_view kTopic = "transport.sync/1";
  bool running = false;
};

/// Deprecated: use SyncChanged and PeerCaught. It has no attribute that says so, which would fail builds with -Werror.
///
/// A fill of this node from a peer: the PeerEvents with `fill` between Begun and Ended. They count once it has ended,
/// all together; of one that broke nothing does. One at a time. Published by: transports. For: FillAdapter.
struct FillChanged {
  static constexpr std::string_view kTopic = "transport.fill/1";
  enum class State : std::uint8_t { Begun, Broken, Ended } state = State::Begun;
  Tag donor{};         ///< the peer's process
  bool young = false;  ///< nobody can have missed an event of that process itself
};

/// Deprecated: use PeerEvents::losses.
///
/// What cannot be had at the donor of a fill. May come in parts, all of them before FillChanged says that the fill has
/// ended. Published by: transports. For: FillAdapter.
struct FloorsReceived {
  static constexpr std::string_view kTopic = "transport.floors/1";
  Floors floors;
};

/// A peer's journal has come so far. Published by: transports. For: resume.
struct CheckpointReceived {
  static constexpr std::string_view kTopic = "transport.checkpoint/1";
  Checkpoint checkpoint;
  /// It answers the open CheckpointWanted from its own position up to this one. Later ones wait for a nearer
  /// checkpoint.
  std::uint64_t answers_upto = UINT64_MAX;
};

/// Somebody resumes from a position of a node of which no checkpoint is known here: ask the peers.
/// Published by: resume. For: transports, which answer with CheckpointReceived or CheckpointUnknown.
struct CheckpointWanted {
  static constexpr std::string_view kTopic = "cluster.checkpoint_wanted/1";
  Tag node{};
  std::uint64_t position = 0;
};

/// No peer that answered knows a checkpoint of `node` at or before `position`. Published by: transports. For: resume.
struct CheckpointUnknown {
  static constexpr std::string_view kTopic = "transport.checkpoint_unknown/1";
  Tag node{};
  std::uint64_t position = 0;
};

/// A node that a discovery plugin knows of.
struct Member {
  std::string name;             ///< empty where discovery knows none
  std::string address;          ///< host name or numeric address of the HTTP endpoint
  std::uint16_t http_port = 0;  ///< 0: it has no HTTP endpoint and is no peer
  enum class State : std::uint8_t { Alive, Suspect, Dead, Left } state = State::Alive;
  bool self = false;              ///< known to be this node
  std::uint16_t gossip_port = 0;  ///< where it takes part in gossip; 0 where discovery is another one
};

/// All members one discovery plugin knows, each time it changes. Published by: discovery. For: cluster.
struct MembershipChanged {
  static constexpr std::string_view kTopic = "discovery.membership/1";
  std::string source;  ///< the plugin's name
  std::vector<Member> members;
  bool partial = false;  ///< it still looks for others: a starting node waits until it has said all
};

/// A node to be linked with. `key` ("10.0.0.1:8080", "[fd00::1]:8080") names it until PeerRemoved. Published again,
/// with the same key, when discovery learns another name of it. Published by: cluster. For: transports.
struct PeerAdded {
  static constexpr std::string_view kTopic = "cluster.peer_added/1";
  std::string key;
  std::string name;  ///< empty where discovery knows none
  std::string address;
  std::uint16_t http_port = 0;
};

/// A node that no discovery plugin knows any more. Published by: cluster. For: transports.
struct PeerRemoved {
  static constexpr std::string_view kTopic = "cluster.peer_removed/1";
  std::string key;
};

/// What a transport knows of the link to a peer, each time it changes and at least every few seconds while events flow.
/// Published by: transports. For: cluster (status, readiness).
struct LinkChanged {
  static constexpr std::string_view kTopic = "transport.link/1";
  enum class State : std::uint8_t { Connecting, Connected, Broken, Self };
  std::string key;   ///< of PeerAdded; empty for a peer that connected by itself
  std::string name;  ///< as the peer calls itself; empty before it said so
  Tag tag{};         ///< the peer's process; zeros before it said so
  State state = State::Connecting;
  std::string reason;                     ///< for people, where Broken
  std::uint64_t lag_events = 0;           ///< entries of ours that the peer does not have yet
  bool filled = false;                    ///< what the peer had at connecting has arrived here
  std::string address = {};               ///< numeric, of the other side; empty where it is not known
  std::optional<Duration> older_by = {};  ///< the peer's process than this one, where it said so; may be negative
};

/// Every numeric address from which a node of the original program may publish: members that are allowed to be such
/// nodes and are not known to be ours. Only from there `been_to` counts. Published by: transports, whenever it changes.
/// For: api.
struct OriginalNodes {
  static constexpr std::string_view kTopic = "transport.original_nodes/1";
  std::vector<std::string> addresses;
};

/// The log that numbers the events of all nodes, where a transport keeps one (Guarantees::log). Published by:
/// transports that order, before their first PeerEvents, whenever another log follows, and when events of the log were
/// lost that nodes had seen. For: the journal's owner.
///
/// Example: the log has the events 1 to 500, and the transport hands over the newest 100.
///   LogChanged{Entered, log, 400}, then PeerEvents with 401 to 500, then LogChanged{Current, log}
struct LogChanged {
  static constexpr std::string_view kTopic = "transport.log/1";
  enum class State : std::uint8_t {
    Entered,  ///< the journal is emptied, and takes the numbers of `log`
    Current,  ///< what the log had at that time has been handed over: the node may serve
  };
  State state = State::Entered;
  Tag log{};                ///< a new one each time that a number may mean another event than before
  std::uint64_t after = 0;  ///< with Entered: only events with greater numbers are handed over
};

/// Events that were published on this node. Their tickets are `first`, `first` + 1, … A transport that orders answers
/// each by EventsTaken. Those that it took come back as PeerEvents, with `Identity{log, number}`, in the order of their
/// numbers. Of an event's `idempotency`, the first 16 bytes name the key, and the others tell the content. Published
/// by: kernel. For: transports that order.
struct EventsOffered {
  static constexpr std::string_view kTopic = "journal.offered/1";
  std::uint64_t first = 0;
  EventBatch batch;
};

/// What became of offered events. Publishers wait for it. Published by: transports that order. For: kernel.
struct EventsTaken {
  static constexpr std::string_view kTopic = "transport.taken/1";
  struct Outcome {
    std::uint64_t ticket = 0;
    /// The event's place in the log; number 0: it was refused. An event with a known `idempotency` gets the number of
    /// the first one.
    Identity id = {};
    bool repeated = false;  ///< the log had it before
    Error problem = {};     ///< of a refusal, for the publisher; Code::Conflict: `idempotency` has another content
  };
  std::vector<Outcome> outcomes;
};

/// A client needs events that have left the memory of this node. Published by: kernel. For: transports that order,
/// which answer with OlderEventsRead.
struct OlderEventsWanted {
  static constexpr std::string_view kTopic = "journal.older_wanted/1";
  std::uint64_t ticket = 0;
  std::vector<std::string> channels;  ///< kEveryChannel among them: all; events to all channels are wanted, too
  std::uint64_t after = 0;            ///< a number in the log
  std::uint64_t until = 0;            ///< events with greater numbers are not wanted
  /// Above 0: no events are wanted, but the number before the last so many of them, as `upto`. Events for one client do
  /// not count. A log that cannot read backwards tells the number before the newest event.
  std::size_t last = 0;
};

/// The first of the older events that were wanted: as many as the transport likes. Published by: transports that order.
/// For: kernel.
struct OlderEventsRead {
  static constexpr std::string_view kTopic = "transport.older/1";
  std::uint64_t ticket = 0;
  EventBatch batch = {};   ///< in the order of their numbers
  std::uint64_t upto = 0;  ///< nothing is left out up to this number
  std::uint64_t lost = 0;  ///< the log has dropped events up to this number
  bool failed = false;     ///< the log cannot be read now
};

/// Credentials that count no more, though they have not expired: the streams that they opened end within a second.
/// Published by: auth plugins. For: kernel.
struct CredentialsRevoked {
  static constexpr std::string_view kTopic = "auth.revoked/1";
  std::vector<std::uint64_t> credentials;  ///< Decision::credential
};

/// Where the node is in its life. Published by: kernel. For: everybody.
struct NodeStateChanged {
  static constexpr std::string_view kTopic = "kernel.node_state/1";
  enum class State : std::uint8_t { Starting, Ready, Draining, Leaving };
  State state = State::Starting;
};

/// Streams of this node end at this position, and those who read them will resume on other nodes: peers are to know the
/// checkpoint before they come. Published by: kernel. For: transports, which pass it on at once.
struct StreamsEnding {
  static constexpr std::string_view kTopic = "kernel.streams_ending/1";
  Checkpoint checkpoint;
};

/// Something that a person should look at, published again for as long as it lasts, but not for each cause from
/// outside. /status lists it, one row for each id and `about`. Published by: anybody. For: kernel.
struct Warned {
  static constexpr std::string_view kTopic = "node.warned/1";
  std::string id;        ///< as in the log: "relay-refused"
  std::string text;      ///< what is wrong
  std::string about;     ///< with whom: a name, an address without a port that changes; may be empty
  bool lasting = false;  ///< as long as the process runs
};

/// A warning holds no longer; one that nobody ends goes two minutes after it was told last. Published by: whoever
/// warned. For: kernel.
struct WarningEnded {
  static constexpr std::string_view kTopic = "node.warning_ended/1";
  std::string id;     ///< as in Warned
  std::string about;  ///< likewise
};

/// Every live link has this node's own events up to `position`, which grows; from NodeStateChanged::Draining on also
/// every node whose link is broken and that has not left, so that it may fall. Published by: transports. For: whoever
/// waits.
struct PeersAcknowledged {
  static constexpr std::string_view kTopic = "transport.acknowledged/1";
  std::uint64_t position = 0;
};

/// Like PeersAcknowledged, but ignores peers that take more than 500 ms to acknowledge events. Brief waits use the
/// higher of the two positions, so one slow peer does not affect the others. A transport that supports this message
/// publishes it once at the start, and then at least whenever its position is the higher one. Without it, the node
/// skips all brief waits while any peer lags. Published by: transports, after PeersAcknowledged. For: publishers.
struct HealthyPeersAcknowledged {
  static constexpr std::string_view kTopic = "transport.healthy_acknowledged/1";
  std::uint64_t position = 0;
};

/// Whether there are nodes that read this one's events before and do not now, and have not left: they have to come back
/// to get what they lack. Published by: transports, each time it changes and where somebody wants it. For: the kernel,
/// which lets them in while the node drains.
struct PeersMissing {
  static constexpr std::string_view kTopic = "transport.peers_missing/1";
  bool any = false;
};

/// Whether this node is cut off: it has peers, and none of them reads it. A peer that has left in order does not count.
/// That lasts until a peer has what was published meanwhile. Published by: transports without a log, each time it
/// changes and where somebody wants it. It comes before the PeersAcknowledged that follows from the change. For:
/// inputs, which keep at their source what only this node has.
struct ReachChanged {
  static constexpr std::string_view kTopic = "transport.reach/1";
  bool cut_off = false;
};

/// The nodes of all live links have said that they have the events of each of these origins up to its number; an origin
/// that is not among them is one of which not all have said it. Published by: transports, each time it changes and
/// where somebody wants it. For: api, where a repeated publish was first another node's.
struct PeersHold {
  static constexpr std::string_view kTopic = "transport.peers_hold/1";
  std::vector<Identity> highest;  ///< in the order of their tags
};

/// A page wants to show the whole cluster: what does each linked node count? Published by: cluster. For: transports,
/// which answer with PeerCounted for each of them.
struct PeerCountsWanted {
  static constexpr std::string_view kTopic = "cluster.counts_wanted/1";
  static constexpr std::size_t kMostChannels = 100;
  std::uint64_t ticket = 0;
  std::vector<std::string> channels;  ///< whose subscribers are wanted, too; at most kMostChannels
};

/// What one node counts. Published by: transports. For: cluster.
struct PeerCounted {
  static constexpr std::string_view kTopic = "transport.counted/1";
  std::uint64_t ticket = 0;  ///< of the question
  Tag node{};
  std::optional<NodeCounts> counts;  ///< none: the node is of a version that cannot tell
};

/// A short text for all nodes, of which each may get lost. Published by: kernel, and only where presence is told. For:
/// transports that have no links between nodes: they carry it in place of PresenceChanged.
struct NoticeSent {
  static constexpr std::string_view kTopic = "presence.notice_sent/1";
  std::string text;
};

/// Such a text, in the order of the node that sent it; also this node's own ones. Published by: transports, which need
/// to read none where nobody wants this. For: kernel.
struct NoticeArrived {
  static constexpr std::string_view kTopic = "transport.notice/1";
  std::string text;
};

/// An operator's question to all nodes, or an answer to one. It may get lost. Published by: cluster. For: transports.
struct LookupSent {
  static constexpr std::string_view kTopic = "cluster.lookup_sent/1";
  static constexpr std::size_t kMostBytes = std::size_t{256} << 10U;
  std::string text;
  std::optional<Tag> only = {};  ///< the one node that needs it; others may get it, too
};

/// Such a text. Published by: transports; those with a log hand over this node's own texts, too. For: cluster.
struct LookupArrived {
  static constexpr std::string_view kTopic = "transport.lookup/1";
  std::string text;
};

/// Clients of this node came or went, or a peer is to know all of them. Published by: kernel. For: transports that tell
/// it (Guarantees::presence).
struct PresenceChanged {
  static constexpr std::string_view kTopic = "presence.changed/1";
  std::uint64_t ticket = 0;      ///< grows
  std::optional<Tag> only = {};  ///< the node that is to know it; none: all
  PresenceChange change = {};
};

/// All linked nodes know the changes up to this ticket. Published by: transports. For: kernel.
struct PresenceHeld {
  static constexpr std::string_view kTopic = "transport.presence_held/1";
  std::uint64_t ticket = 0;
};

/// Clients joined or left on another node. Published by: transports. For: kernel.
struct PeerPresence {
  static constexpr std::string_view kTopic = "transport.presence/1";
  Tag node{};
  PresenceChange change = {};
};

/// A peer reads this node from now on, and has to know its clients. Published by: transports. For: kernel, which
/// answers with PresenceChanged.
struct PresenceWanted {
  static constexpr std::string_view kTopic = "transport.presence_wanted/1";
  Tag node{};
};

}  // namespace sse
