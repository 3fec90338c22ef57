#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "presence/presence.h"
#include "sse/bus.h"
#include "sse/event.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/presence.h"

namespace sse::presence {

/// A *notice* is a presence update that a node broadcasts if the transport has no direct links between nodes. In JSON:
///   {"by": "0a1b2c3d", "number": 17, "here": [["room/1", "ann", 1766394187]]}
struct Notice {
  Tag by{};                              ///< the sending node
  std::uint64_t number = 0;              ///< the sender's sequence number, starting at 1
  std::vector<PresentClient> here = {};  ///< clients that have joined
  std::vector<PresentClient> gone = {};
  std::vector<PresentClient> list = {};  ///< one part of the sender's full client list
  bool begins = false;                   ///< `list` is the first part
  bool ends = false;                     ///< `list` is the last part
  std::vector<Tag> wants = {};           ///< nodes that are asked to send their full lists
  std::vector<Identity> taken = {};      ///< acknowledges the newest notices received from other nodes
  bool leaves = false;                   ///< the sender is shutting down

  /// Returns nullopt if `text` is not a valid notice. [any]
  static std::optional<Notice> of(std::string_view text);
  [[nodiscard]] std::string text() const;
};

/// Replicates presence over a transport that has no direct links between nodes but can broadcast notices. Owned by the
/// node and used on the control thread.
///
/// Notices can be lost. They are numbered, so a receiver detects a loss and requests the sender's full list. Each node
/// sends a notice at least every kBeat, and is considered lost after kSilence without one. A node also receives its own
/// notices. If those stop arriving too, it logs a warning and does not consider its peers lost.
class Exchange {
 public:
  static constexpr Duration kBeat{2'000};
  static constexpr Duration kSilence{10'000};
  /// How long a starting node waits for the next part of the other nodes' lists, and for all of them together.
  static constexpr Duration kTimeout{5'000};
  static constexpr Duration kMaxWait{30'000};
  static constexpr std::size_t kPart = std::size_t{64} << 10;  ///< approximate bytes of client data per notice

  struct Parts {
    Tag own;
    Bus& bus;
    Loop& control;
    Presence& presence;
    Logger& log;
    std::function<void()> settled;  ///< called once, when the initial wait for peers' lists ends. [control]
  };
  explicit Exchange(Parts parts);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  [[nodiscard]] bool isSettled() const { return settled_; }
  /// Calls `done` when the transport has delivered the notice that this node is shutting down, or after `timeout`.
  /// Without that notice, the peers would list this node's clients as long as after a crash.
  void flush(Duration timeout, std::function<void()> done);

 private:
  /// A partially received client list, merged with the changes since its first part. A nullopt value means that the
  /// client has left.
  using List = std::map<std::tuple<bool, std::string, std::string>, std::optional<PresentClient>>;
  struct Peer {
    std::uint64_t number = 0;    ///< number of the peer's newest notice
    std::uint64_t taken = 0;     ///< this node's newest notice that the peer has acknowledged
    Clock::time_point heard{};   ///< when the peer's last notice arrived
    Clock::time_point ask_at{};  ///< earliest time to request the peer's list
    bool whole = true;           ///< this node knows all of the peer's clients; a new node has none
    bool owed = false;           ///< the next notice must include an acknowledgment for the peer
    std::optional<List> list{};

    [[nodiscard]] bool isWanted(Clock::time_point now) const { return !whole && !list && ask_at <= now; }
  };

  void begin();
  void beat();
  void warn();
  void send(Notice notice);
  void sendSoon();
  void take(const PresenceChanged& message);
  void sendList();
  void sendPart();
  void take(const NoticeArrived& message);
  void takeClients(Peer& peer, Notice& notice);
  void takeOwn(const Notice& notice);
  void endFlush();
  void lose(const Tag& node, Clock::time_point heard);
  void sendHeld();
  void settle();

  const Parts parts_;
  std::map<Tag, Peer> peers_;
  std::uint64_t number_ = 0;  ///< number of this node's newest notice
  /// Local changes that some peer has not acknowledged yet. Each pair holds the number of the change's last notice and
  /// the sequence number that Presence gave the change (its ticket).
  std::deque<std::pair<std::uint64_t, std::uint64_t>> open_;
  Clock::time_point begun_{};
  Clock::time_point last_part_{};  ///< when a part of an awaited list last arrived
  Clock::time_point returned_{};   ///< when this node last received one of its own notices
  int unheard_ = 0;                ///< heartbeats sent since `returned_`
  bool settled_ = false;
  std::vector<PresentClient> list_;  ///< this node's full list, while it is being sent
  std::size_t reported_ = 0;         ///< number of clients in `list_` that have been sent
  bool telling_ = false;
  std::optional<std::uint64_t> build_after_;  ///< the notice that must be delivered before `list_` is built
  bool is_leave_sent_ = false;
  bool is_leave_delivered_ = false;
  std::function<void()> flushed_;
  Registration flush_timeout_;
  Registration beat_;
  Registration soon_;
  Registration pace_;
  Registration start_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::presence
