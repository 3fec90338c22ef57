#pragma once

#include <atomic>
#include <deque>
#include <functional>

#include "publish/shared.h"
#include "sse/loop.h"
#include "sse/result.h"

namespace sse::publish {

/// The events of one thread whose publishers wait until all linked peers have them. Owned by that thread's Appender.
class PeerWaits {
 public:
  static constexpr Duration kPatience{10'000};
  using Done = std::function<void(const Result<void>& confirmed)>;

  /// Before the threads run.
  PeerWaits(Shared& shared, Loop& loop);

  /// Calls `done` once, in a later call of the loop. An error says that the event stays published, but that a peer has
  /// not confirmed it within kPatience, or was so far behind that it may have a gap in its place.
  void add(const Identity& event, Done done);

 private:
  struct Wait {
    Identity event;
    Clock::time_point until;
    Done done;
  };

  void settleSoon();
  void settle();
  [[nodiscard]] bool isConfirmed(const Identity& event) const;

  const Shared& shared_;
  Loop& loop_;
  std::deque<Wait> in_order_;  ///< new events of this node, by their numbers
  std::deque<Wait> repeats_;   ///< older events, and those of other nodes
  std::atomic<bool> waiting_{false};
  std::atomic<bool> posted_{false};  ///< a call of `settle` is
  Registration timer_;
};

}  // namespace sse::publish
