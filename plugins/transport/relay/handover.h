#pragma once

#include <cstdint>
#include <vector>

#include "sse/value_handover.h"
#include "transport/relay/hub.h"
#include "transport/relay/links.h"
#include "transport/relay/progress.h"

namespace sse::relay {

/// Decides whether a stopping node must wait for a peer to copy its current values, which exist only in memory.
///
/// A *successor* is a peer that reads from this node, keeps values, and has not announced that it is stopping too. The
/// handover is complete once a successor with the same `latest` groups has copied everything. Until then the node waits
/// for every successor that is still copying, and for every known peer that is not connected, because it may be
/// restarting. The kernel limits the wait (see ValueHandoverChanged).
///
/// Owned by Peers, and used on the control thread.
class Handover {
 public:
  Handover(Hub& hub, const Links& links, const Progress& progress) : hub_(hub), links_(links), progress_(progress) {}

  /// Publishes ValueHandoverChanged if the node is stopping and there is a change or progress. Call it on each tick,
  /// when the node's state changes, and when a peer requests values.
  void update();
  /// Logs a message if the node exits with values that no successor has. Call it when the relay stops.
  void logOutcome() const;

 private:
  [[nodiscard]] std::vector<const Outbound*> successors() const;
  [[nodiscard]] bool hasValuesToHandOver() const;
  [[nodiscard]] bool isPeerAbsent() const;

  Hub& hub_;
  const Links& links_;
  const Progress& progress_;
  bool had_peer_ = false;
  bool complete_ = false;  ///< stays true if the successor stops later, since it then does its own handover
  ValueHandoverChanged published_;
  std::uint64_t published_steps_ = 0;  ///< sum of the progress counters of the successors that were still copying
};

}  // namespace sse::relay
