#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sse/messages.h"
#include "transport/relay/absentees.h"
#include "transport/relay/hub.h"
#include "transport/relay/links.h"
#include "transport/relay/peer_health.h"

namespace sse::relay {

/// Reports the peers' replication progress to the node. Publishers with `publish.wait: peers` wait for these reports,
/// and so does a stopping node. The journal keeps the events that peers have not read yet.
///
/// For example, peer a has acknowledged this node's events up to 40, and peer b up to 38, so 38 is reported. If b's
/// link breaks, the report stays at 38 for up to 15 s, because b is expected to reconnect, and then becomes 40. The
/// README lists who waits for whom.
///
/// Owned by Peers; lives on the control thread.
class Progress {
 public:
  Progress(Hub& hub, const Links& links) : hub_(hub), links_(links) {}

  /// Records the position of the newest event that was published on this node.
  void published(std::uint64_t position) { newest_ = position; }
  /// Records that the peer of `link` has started reading this node's events.
  void feeding(const Outbound& link);
  /// Records that the peer of `link` has stopped reading this node's events.
  void lost(const Outbound& link);
  /// Records that discovery no longer lists `member`.
  void removed(const Member& member);
  /// Records that the process `tag` is leaving. It announces that on one link, but may be known under several
  /// addresses.
  void left(const Tag& tag);

  /// Reports whether this node is cut off from all peers (ReachChanged), and up to which position the peers have
  /// acknowledged its events (PeersAcknowledged, HealthyPeersAcknowledged). Each is published only if it has changed.
  void tellAcknowledged();
  /// Reports which events all connected peers have (PeersHold), if that has changed. Call it when a link comes up,
  /// because the last report did not cover that peer.
  void tellHeld();
  /// Reports whether a peer has stopped reading without announcing that it leaves (PeersMissing), if that has changed.
  void tellMissing();
  /// Reports to the journal how far the peers have read (Journal::fed), if that has changed.
  void tellFed();
  /// Sends a presence update to the peers.
  void sendPresence(const PresenceChanged& message);
  /// Reports the newest presence update that all connected peers have acknowledged (PresenceHeld), if it has changed.
  void tellPresenceHeld();
  /// True if a peer that discovery no longer lists is expected to return.
  [[nodiscard]] bool hasAbsentees() const { return absentees_.any(); }
  /// Publishes the reports that are due, and updates the metrics.
  void tick(Clock::time_point now);

 private:
  void noteReading(const Tag& peer);
  [[nodiscard]] bool misses() const;
  [[nodiscard]] bool keptElsewhere(std::uint64_t position) const;
  [[nodiscard]] bool isAwaited(const Member& member, Clock::time_point now) const;
  void reportReach();
  void reportHealthyPeers(std::uint64_t confirmed, Clock::time_point now);
  void tellLag(Clock::time_point now);

  Hub& hub_;
  const Links& links_;
  Absentees absentees_;
  PeerHealth health_;
  Registration health_timer_;
  std::uint64_t newest_ = 0;                 ///< see `published`
  std::optional<std::uint64_t> cut_off_at_;  ///< the journal's head when this node last had no reading peer
  bool lost_reader_ = false;                 ///< a peer that used to read was missing while this node was cut off
  // The values that were reported last.
  std::optional<std::uint64_t> acknowledged_;
  std::optional<std::uint64_t> healthy_acknowledged_;
  std::optional<std::vector<Identity>> held_;
  std::optional<bool> missing_;
  std::pair<std::uint64_t, std::uint64_t> fed_;
  std::uint64_t presence_sent_ = 0;  // sequence number of the last presence update
  std::uint64_t presence_held_ = 0;
  Clock::time_point lag_reported_;
};

}  // namespace sse::relay
