#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sse/messages.h"
#include "transport/relay/absentees.h"
#include "transport/relay/hub.h"
#include "transport/relay/links.h"

namespace sse::relay {

/// Tells the node how far its peers are. Publishers with `publish.wait: peers` wait for that, and so does a node that
/// stops. The journal keeps what peers have not read yet.
///
/// Example: a has confirmed this node's events up to 40, and b up to 38. Then the node is told 38. If b's link breaks,
/// the report stays at 38 for up to 15 s, as b is about to connect again, and then becomes 40. The README lists who
/// waits for whom.
///
/// Owned by Peers; lives on the control thread.
class Progress {
 public:
  Progress(Hub& hub, const Links& links) : hub_(hub), links_(links) {}

  /// The peer of `link` reads this node from now on.
  void feeding(const Outbound& link);
  /// The peer of `link` reads this node no longer.
  void lost(const Outbound& link);
  /// Discovery knows `member` no more.
  void removed(const Member& member);
  /// The process `tag` has said that it leaves. It says so on one link, and may be known by several addresses.
  void left(const Tag& tag);

  /// Publishes ReachChanged and PeersAcknowledged, if they have changed.
  void tellAcknowledged();
  /// Publishes PeersHold, if it has changed. Call it when a link comes up: the last report did not cover that peer.
  void tellHeld();
  /// Publishes PeersMissing, if it has changed.
  void tellMissing();
  /// Calls Journal::fed, if it has changed.
  void tellFed();
  /// Sends a change of this node's clients to the peers.
  void sendPresence(const PresenceChanged& message);
  /// Publishes PresenceHeld, if it has changed.
  void tellPresenceHeld();
  /// True if a peer that discovery no longer lists is expected to return.
  [[nodiscard]] bool hasAbsentees() const { return absentees_.any(); }
  /// Tells everything, and sets the metrics.
  void tick(Clock::time_point now);

 private:
  void noteReading(const Tag& peer);
  [[nodiscard]] bool misses() const;
  [[nodiscard]] bool keptElsewhere(std::uint64_t position) const;
  void tellReach();
  void tellLag(Clock::time_point now);

  Hub& hub_;
  const Links& links_;
  Absentees absentees_;
  std::optional<std::uint64_t> cut_off_at_;  ///< the newest position that no peer was there to read
  bool lost_reader_ = false;                 ///< meanwhile, a peer that had read was missing
  // As told last.
  std::optional<std::uint64_t> acknowledged_;
  std::optional<std::vector<Identity>> held_;
  std::optional<bool> missing_;
  std::pair<std::uint64_t, std::uint64_t> fed_;
  std::uint64_t presence_sent_ = 0;  // tickets
  std::uint64_t presence_held_ = 0;
  Clock::time_point lag_told_;
};

}  // namespace sse::relay
