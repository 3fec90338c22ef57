#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>

#include "publish/shared.h"
#include "sse/loop.h"
#include "sse/result.h"

namespace sse::publish {

/// Delays the completion of publishes until all connected peers have their events. Owned by one thread's Appender, and
/// used on that thread.
class PeerWaits {
 public:
  static constexpr Duration kTimeout{10'000};
  static constexpr Duration kBriefTimeout{500};
  using Done = std::function<void(const Result<void>& confirmed)>;
  enum class Kind : std::uint8_t {
    Full,   ///< waits up to kTimeout
    Brief,  ///< waits up to kBriefTimeout, and ends early if only overdue peers lack the event
  };

  /// Construct it before the threads start.
  PeerWaits(Shared& shared, Loop& loop, Kind kind);

  /// Waits until all connected peers have `event`, then calls `done` once, in a later iteration of the loop. Reports
  /// Code::Unavailable if a peer has not confirmed the event within the timeout, or lagged so far that it may have a
  /// gap in its place. The event remains published in both cases.
  void add(const Identity& event, Done done);
  /// Returns true if all connected peers have `event`.
  [[nodiscard]] bool isConfirmed(const Identity& event) const;

 private:
  struct Wait {
    Identity event;
    Clock::time_point until;
    Done done;
  };

  [[nodiscard]] bool isSatisfied(const Identity& event) const;
  void settleSoon();
  void settle();
  void startTimer();

  const Shared& shared_;
  Loop& loop_;
  const Kind kind_;
  std::deque<Wait> in_order_;  ///< new events of this node, in ascending order of number
  std::deque<Wait> repeats_;   ///< older events, and events of other nodes
  std::atomic<bool> waiting_{false};
  std::atomic<bool> posted_{false};  ///< a call to `settle` is queued on the loop
  Registration timer_;
};

}  // namespace sse::publish
