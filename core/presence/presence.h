#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "presence/arriving_lists.h"
#include "presence/join_budget.h"
#include "sse/bus.h"
#include "sse/channel_pattern.h"
#include "sse/event.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"
#include "sse/presence.h"

namespace sse::presence {

/// The clients that are present on all nodes. A client may have streams on several nodes, and is present as long as any
/// of them lists it. Owned by Presence and guarded by its own mutex. [any]
///
/// A *protocol entry* is a client that a protocol plugin has reported with its own data (PresentClient::about). Such
/// entries are stored separately, because permission to read a channel must not expose a protocol's private data.
class Roster {
 public:
  struct Page {
    std::vector<PresentClient> clients;
    std::size_t total = 0;  ///< number of clients in the channel
    bool more = false;      ///< more clients follow this page
  };

  /// Returns true if the client was not present on any node before.
  bool enter(const Tag& node, const PresentClient& client);
  /// Returns true if this removed the client from its last node.
  bool leave(const Tag& node, const PresentClient& client);

  /// Atomically replaces all clients of `node`. Returns the indexes of those that no other node has.
  std::vector<std::size_t> replace(const Tag& node, const std::vector<PresentClient>& clients);

  /// Returns up to `most` clients of a channel in order of ID, starting after the ID `after`.
  [[nodiscard]] Page page(std::string_view channel, std::string_view after, std::size_t most) const;
  /// Returns up to `most` protocol entries whose channels start with `beginning`.
  [[nodiscard]] std::vector<PresentClient> below(std::string_view beginning, std::size_t most) const;
  [[nodiscard]] std::vector<PresentClient> of(const Tag& node) const;
  /// Returns true if the client is present on `node`, or on any node if `node` is omitted.
  [[nodiscard]] bool has(const PresentClient& client, std::optional<Tag> node = {}) const;
  /// Counts the entries in the client's channel that are of the same kind, either protocol or ordinary.
  [[nodiscard]] std::size_t count(const PresentClient& client) const;
  [[nodiscard]] std::size_t size() const;
  /// Estimates the memory of all entries. Takes no lock.
  [[nodiscard]] std::size_t memoryUsage() const { return bytes_.load(std::memory_order_relaxed); }
  /// Estimates the memory of one entry.
  [[nodiscard]] static std::size_t bytesOf(std::string_view channel, std::string_view client, std::string_view about);
  /// Estimates the memory that these clients would add.
  [[nodiscard]] std::size_t growthFor(const std::vector<PresentClient>& clients) const;
  /// A number that changes whenever the channel's list does. Channels share these counters, so it also changes at
  /// other times. Takes no lock.
  [[nodiscard]] std::uint32_t version(std::string_view channel) const { return versions_[versionIndex(channel)]; }

 private:
  static constexpr std::size_t kVersions = 16'384;
  static std::size_t versionIndex(std::string_view channel) {
    return std::hash<std::string_view>()(channel) % kVersions;
  }

  struct Seen {
    std::uint64_t since = 0;
    std::string about;
    std::vector<Tag> nodes;
  };
  using Clients = std::map<std::string, Seen, std::less<>>;
  using Channels = std::map<std::string, Clients, std::less<>>;
  static PresentClient rowOf(const std::string& channel, const Clients::value_type& client);
  [[nodiscard]] Channels& of(const PresentClient& client) { return client.about.empty() ? own_ : protocols_; }

  mutable std::recursive_mutex mutex_;
  Channels own_;
  Channels protocols_;
  std::size_t size_ = 0;
  std::atomic<std::size_t> bytes_ = 0;
  std::vector<std::atomic<std::uint32_t>> versions_ = std::vector<std::atomic<std::uint32_t>>(kVersions);
};

/// A *move* is a client's join (`here` is true) or leave.
struct Move {
  PresentClient client;
  bool here = true;
};

/// Observes the joins and leaves on all nodes, except those of protocol entries. [control]
class Watcher {
 public:
  /// Nodes that were linked at `known_from` also observe the move. It is nullopt for an old join that this node has
  /// only just learned of.
  virtual void moved(const Move& move, std::optional<Clock::time_point> known_from) = 0;
  /// A link to another node has ended.
  virtual void lost() = 0;

 protected:
  ~Watcher() = default;
};

/// Tracks the subscribers of presence-enabled channels on all nodes, and publishes join and leave events. Owned by the
/// node, and outlives the loops. Used on the control thread, except for the functions marked [any].
///
/// Each node sends its clients to its peers over the transport, so all nodes have the same list. When a node has been
/// unreachable for kGrace, its clients are removed. Among the nodes that were linked to the lost node, the one with the
/// lowest tag (its epoch) publishes the leaves of those clients, and their joins if the lost node returns.
///
/// A node withholds the event for a client that is also present on another node. If the client concurrently leaves that
/// node, the event is published after all. For example, Ann closes her tabs on nodes A and B at the same time. Each
/// node still lists her on the other, and withholds the leave. Each then receives the other's leave before its own is
/// confirmed, and publishes the event.
///
/// Faults can still lose or reorder these events. stream::PresenceRepair then corrects the lists of this node's
/// readers.
class Presence {
 public:
  /// The maximum number of clients in a `clients` event.
  static constexpr std::size_t kMaxListed = 1000;
  static constexpr Duration kGrace{10'000};
  /// Delay before the leave of a client that chose its own ID or was reported by a protocol plugin. Such clients
  /// usually reconnect immediately, after a page reload, a node restart or a token's expiry.
  static constexpr Duration kReturn{5'000};
  static constexpr Duration kTimeout{100};
  /// Joins and leaves within this interval are batched.
  static constexpr Duration kTogether{2};
  /// A withheld move is kept for one to two times this duration, which is longer than an unresponsive node's clients
  /// stay listed.
  static constexpr Duration kWithheld{40'000};

  struct Parts {
    Tag own;
    Bus& bus;
    Loop& control;
    Metrics& metrics;
    std::vector<std::string> channels;  ///< names and patterns from presence.channels
    /// Joins and leaves are not published for channels with more clients than this (presence.events).
    std::size_t max_reported;
    std::function<void(const std::vector<Move>& moves)> tell;      ///< publishes the moves as events. [control]
    std::vector<std::string> groups = {};                          ///< the channel groups with `presence` enabled
    std::function<bool(std::string_view channel)> in_groups = {};  ///< whether a channel is in such a group. [any]
    ArrivingLists::Memory memory = {};
  };
  explicit Presence(Parts parts);

  /// Returns true if presence is enabled for the channel. [any]
  [[nodiscard]] bool hasPresence(std::string_view channel) const;
  /// Returns the configured names, patterns and channel groups that have presence enabled. [any]
  [[nodiscard]] const std::vector<std::string>& channels() const { return shown_; }
  [[nodiscard]] const Roster& roster() const { return roster_; }  ///< [any]
  /// Returns the clients to list in the channel's `clients` event. [any]
  [[nodiscard]] Roster::Page listOf(std::string_view channel) const { return roster_.page(channel, "", kMaxListed); }
  /// Returns true if a channel with this many clients lists them all in its `clients` event, and also publishes their
  /// joins and leaves. [any]
  [[nodiscard]] bool isFullyReported(std::size_t clients) const {
    return clients <= kMaxListed && clients <= parts_.max_reported;
  }
  /// Sets the memory limit of the smallest node; see JoinBudget. Call it a few times per second.
  void setMemoryLimit(std::size_t bytes);
  /// Returns true if no further client should join. [any]
  [[nodiscard]] bool isFull() const { return joins_.isFull(roster_.memoryUsage()); }
  /// Records that a stream on this node has opened (`here`) or closed. `chosen` is true if the client chose its own ID.
  /// Calls `known` when all linked nodes have the change, or after kTimeout. [any]
  void note(std::vector<PresentClient> clients, bool here, bool chosen, std::function<void()> known = {});
  /// Schedules a retry for moves that `tell` could not publish. Moves that are outdated by then are dropped. [any]
  void publishAgain(std::vector<Move> moves);
  /// Applies a peer's update of its client list. [control]
  void take(const PeerPresence& message);
  /// For those who collect a peer's full list in parts. [control]
  [[nodiscard]] ArrivingLists& arriving() { return arriving_; }
  /// Records that this node now receives updates from `node`. [control]
  void link(const Tag& node);
  /// Records that updates from `node` have stopped. `heard` is the time of the last contact. [control]
  void lose(const Tag& node, Clock::time_point heard);
  /// Returns true if a node with a lower tag has been linked since `since` or earlier. That node is responsible for
  /// reporting the changes from that time. [control]
  [[nodiscard]] bool hasSenior(Clock::time_point since) const;
  /// Sets the watcher, which must be done before the first client joins. Pass null to remove it. [control]
  void watch(Watcher* watcher) { watcher_ = watcher; }
  /// Immediately publishes the pending moves, including delayed leaves that no other node could publish after this one
  /// has stopped. [control]
  void flush();
  /// Flushes for the last time. Nothing is published afterward, because the plugins that turn moves into events are
  /// about to stop. [control]
  void end();

 private:
  struct Noted {
    std::vector<PresentClient> clients;
    bool here;
    bool chosen;
    std::function<void()> known;
  };
  struct Waiting {
    std::uint64_t ticket;
    std::function<void()> known;
    Clock::time_point until;
  };
  struct Leaving {
    PresentClient client;
    Clock::time_point at;
  };
  struct Lost {
    Clock::time_point heard;
    Clock::time_point until;  ///< end of the grace period
  };
  struct Forgotten {
    Clock::time_point heard;
    bool told;  ///< this node published the leaves of that node's clients
  };
  struct Untold {
    std::vector<Move> moves;
    Clock::time_point at;
  };
  struct Withheld {
    PresentClient client;
    std::uint64_t ticket = 0;
    Clock::time_point at;
    /// A peer reported a move of the same client before it knew of this withheld one. The flag stays set, because the
    /// event that corrects this race may itself race with a later move.
    bool crossed = false;
  };

  void takeSoon();
  void takeNoted();
  void poll();
  void schedulePoll();
  /// Applies the moves of local clients whose first stream has opened or whose last stream has closed.
  void change(std::vector<Move> moves);
  void tell(std::vector<Move> moves);
  /// Publishes delayed moves, except those that a later move has reversed.
  void publishIfCurrent(std::vector<Move> moves);
  /// Calls `known` when all linked nodes have confirmed the changes so far, or after kTimeout.
  void whenReplicated(std::function<void()> known);
  void sweepWithheldLater();
  /// Publishes a join or leave with the client's current state if the peer's move raced with a withheld move. A
  /// *ticket* is the sequence number of a change on this node. The peer had seen the changes up to ticket `known`.
  void correctEvents(const Move& of_peer, std::uint64_t known);

  void take(const PresenceWanted& message);
  void take(const LinkChanged& message);
  void take(const PresenceHeld& message);
  void expire();
  void forget(const Tag& node, Clock::time_point heard);
  void replace(const Tag& node, const std::vector<PresentClient>& clients);
  void show(const Move& move, std::optional<Clock::time_point> known_from) const;

  const Parts parts_;
  std::vector<std::string> shown_;
  std::vector<ChannelPattern> patterns_;
  std::set<std::string, std::less<>> names_;
  Gauge& clients_;
  Counter& unreported_;
  Roster roster_;
  ArrivingLists arriving_{parts_.bus, parts_.control, roster_, parts_.memory};
  JoinBudget joins_;

  std::mutex mutex_;  ///< guards `noted_`
  std::vector<Noted> noted_;
  Clock::time_point taken_at_ = Clock::time_point::min();
  Registration soon_;
  bool ended_ = false;

  /// Stream counts of the clients that may reconnect, keyed by channel and client ID.
  std::map<std::pair<std::string, std::string>, unsigned> streams_;
  std::deque<Leaving> leaving_;
  std::deque<Untold> unreported_moves_;
  std::map<std::pair<std::string, std::string>, Withheld> withheld_;  ///< keyed by channel and client ID
  Registration sweep_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t confirmed_ticket_ = 0;
  std::deque<Waiting> waiting_;  ///< callbacks that wait for peers to confirm a change, oldest first
  Registration timeout_;
  std::map<Tag, Clock::time_point> linked_;  ///< when each node was linked
  std::map<Tag, Lost> lost_;
  std::map<Tag, Forgotten> forgotten_;  ///< lost nodes whose clients were removed
  Watcher* watcher_ = nullptr;
  Registration timer_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::presence
