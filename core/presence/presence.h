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

#include "sse/bus.h"
#include "sse/channel_pattern.h"
#include "sse/event.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"
#include "sse/presence.h"

namespace sse::presence {

/// Who is there, on all nodes. A client may have streams on several nodes; it is there as long as one of them has it.
/// Owned by Presence. Own mutex. [any]
///
/// Rows of protocols (PresentClient::about) are apart: who may read a channel must not see what a protocol keeps to
/// itself.
class Roster {
 public:
  struct Page {
    std::vector<PresentClient> clients;
    std::size_t total = 0;  ///< clients of the channel
    bool more = false;      ///< there are clients behind the last one
  };

  /// True: the client was on no node before.
  bool enter(const Tag& node, const PresentClient& client);
  /// True: the client is on no node any more.
  bool leave(const Tag& node, const PresentClient& client);

  /// From now on `clients` are all that `node` has. Nobody sees a state between. Returns those that no other node has.
  std::vector<PresentClient> replace(const Tag& node, const std::vector<PresentClient>& clients);

  /// The clients of a channel that follow `after`, by their ids.
  [[nodiscard]] Page page(std::string_view channel, std::string_view after, std::size_t most) const;
  /// Rows of protocols whose channels begin so.
  [[nodiscard]] std::vector<PresentClient> below(std::string_view beginning, std::size_t most) const;
  [[nodiscard]] std::vector<PresentClient> of(const Tag& node) const;
  /// On that node, or on any.
  [[nodiscard]] bool has(const PresentClient& client, std::optional<Tag> node = {}) const;
  /// Rows of this one's kind in its channel.
  [[nodiscard]] std::size_t count(const PresentClient& client) const;
  [[nodiscard]] std::size_t size() const;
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
  std::vector<std::atomic<std::uint32_t>> versions_ = std::vector<std::atomic<std::uint32_t>>(kVersions);
};

/// A client that is there since now, or that is gone.
struct Move {
  PresentClient client;
  bool here = true;
};

/// Hears of each change of the list, on whichever node it happened. Rows of protocols are left out. [control]
class Watcher {
 public:
  /// Nodes that were linked at `known_from` hear of it, too. None: it is no news, this node has only just learned it.
  virtual void moved(const Move& move, std::optional<Clock::time_point> known_from) = 0;
  /// A link to another node has ended.
  virtual void lost() = 0;

 protected:
  ~Watcher() = default;
};

/// Knows who reads the channels whose presence is told, on all nodes, and tells joins and leaves. Owned by the node,
/// outlives the loops. Lives on the control thread, but for the functions marked [any].
///
/// Each node tells the others which clients it has, over the transport. So all nodes have the same list. A node that is
/// gone for kGrace takes its clients with it: of the linked nodes that have known it, the one with the smallest tag
/// tells their leaves. If the lost node comes back, the same node tells their joins.
///
/// A node withholds the event of a client that another node has, too. If that node's leave crosses the move, the event
/// is published after all. Example: ann closes her tabs on a and b at once. Each node still lists her on the other, and
/// withholds the leave. Each then gets the other's leave before its own is confirmed, and publishes it.
///
/// Faults can still lose or reorder these events. stream::PresenceRepair then corrects the lists of this node's
/// readers.
class Presence {
 public:
  /// The maximum number of clients in a `clients` event.
  static constexpr std::size_t kMaxListed = 1000;
  static constexpr Duration kGrace{10'000};
  /// A client that chose its id, or that a protocol tells of, mostly comes back at once: a page was loaded anew, a node
  /// restarted, a token ended. Only later is its leave told.
  static constexpr Duration kReturn{5'000};
  static constexpr Duration kPatience{100};
  /// Clients that come or go within this time of others are told together.
  static constexpr Duration kTogether{2};
  /// A withheld move is kept for once to twice this time: longer than a silent node keeps its clients.
  static constexpr Duration kWithheld{40'000};

  struct Parts {
    Tag own;
    Bus& bus;
    Loop& control;
    Metrics& metrics;
    std::vector<std::string> channels;                             ///< presence.channels
    std::size_t most_told;                                         ///< presence.events
    std::function<void(const std::vector<Move>& moves)> tell;      ///< publishes them as events. [control]
    std::vector<std::string> groups = {};                          ///< of the option `channels`: those with `presence`
    std::function<bool(std::string_view channel)> in_groups = {};  ///< whether a channel's group is one of them. [any]
  };
  explicit Presence(Parts parts);

  /// Whether joins and leaves of the channel are told. [any]
  [[nodiscard]] bool isTold(std::string_view channel) const;
  [[nodiscard]] const std::vector<std::string>& channels() const { return shown_; }  ///< as configured. [any]
  [[nodiscard]] const Roster& roster() const { return roster_; }                     ///< [any]
  /// The content of a `clients` event. [any]
  [[nodiscard]] Roster::Page listOf(std::string_view channel) const { return roster_.page(channel, "", kMaxListed); }
  /// Whether a channel with so many clients has a complete `clients` event, and reports joins and leaves. [any]
  [[nodiscard]] bool isFullyReported(std::size_t clients) const {
    return clients <= kMaxListed && clients <= parts_.most_told;
  }
  /// A stream of this node has opened or ended. `chosen`: its client chose the id. Calls `known` when all linked nodes
  /// list the clients, or after kPatience. [any]
  void note(std::vector<PresentClient> clients, bool here, bool chosen, std::function<void()> known = {});
  /// `tell` could not publish these. Later it is called again for those that still hold. [any]
  void tellAgain(std::vector<Move> moves);
  /// What another node has told of its clients. [control]
  void take(const PeerPresence& message);
  /// From now on `node` tells its clients here. [control]
  void link(const Tag& node);
  /// It does not any more, and was heard last at `heard`. [control]
  void lose(const Tag& node, Clock::time_point heard);
  /// Whether a node with a smaller tag is linked, and was so at `since`: that one tells what happened then. [control]
  [[nodiscard]] bool hasSenior(Clock::time_point since) const;
  /// Before the first client; null: none from now on. [control]
  void watch(Watcher* watcher) { watcher_ = watcher; }
  /// Tells at once what was noted, and what nobody could tell once this node has ended. [control]
  void flush();
  /// The same for the last time: from here on nothing is told, as the plugins that make events of it end. [control]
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
    Clock::time_point until;  ///< it is waited for
  };
  struct Forgotten {
    Clock::time_point heard;
    bool told;  ///< this node has told its clients as gone
  };
  struct Untold {
    std::vector<Move> moves;
    Clock::time_point at;
  };
  struct Withheld {
    PresentClient client;
    std::uint64_t ticket = 0;
    Clock::time_point at;
    bool crossed = false;  ///< so it was corrected, and the correction may cross a later move in its turn
  };

  void takeSoon();
  void takeNoted();
  void poll();
  void schedulePoll();
  /// Clients of this node whose first stream has opened, or whose last one has ended.
  void change(std::vector<Move> moves);
  void tell(std::vector<Move> moves);
  void sweepWithheldLater();
  /// Publishes where the client is, if the move has crossed a withheld one. The peer knew the tickets up to `known`.
  void correctEvents(const Move& of_peer, std::uint64_t known);

  void take(const PresenceWanted& message) {
    parts_.bus.publish(PresenceChanged{++last_ticket_, message.node, {.whole = true, .here = roster_.of(parts_.own)}});
  }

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
  Counter& untold_;
  Roster roster_;

  std::mutex mutex_;  ///< of `noted_`
  std::vector<Noted> noted_;
  Clock::time_point taken_at_ = Clock::time_point::min();
  Registration soon_;
  bool ended_ = false;

  std::map<std::pair<std::string, std::string>, unsigned> streams_;  ///< of clients that may return, by channel and id
  std::deque<Leaving> leaving_;
  std::deque<Untold> untold_moves_;
  std::map<std::pair<std::string, std::string>, Withheld> withheld_;  ///< by channel and id
  Registration sweep_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t confirmed_ticket_ = 0;
  std::deque<Waiting> waiting_;  ///< in the order of their tickets
  Registration patience_;
  std::map<Tag, Clock::time_point> linked_;  ///< since when
  std::map<Tag, Lost> lost_;
  std::map<Tag, Forgotten> forgotten_;  ///< nodes that took clients with them
  Watcher* watcher_ = nullptr;
  Registration timer_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::presence
