#pragma once

#include "sse/loop.h"

namespace sse::net {

/// Detects that an event loop has not run for a while: the process was stopped, its virtual machine was paused, or a
/// single loop iteration (a *turn*) took that long. It compares the start times of turns and reads no clock itself. The
/// loop must have a timer that fires much more often than every kMinPause, or idle time would look like a pause.
///
/// After a pause the loop is *catching up*: whatever it reads may have waited in a socket buffer or the accept queue.
/// That ends with the first turn that finds nothing to do.
///
/// Owned by an EventLoop, and used on its thread.
class PauseDetector {
 public:
  static constexpr Duration kMinPause{3'000};
  /// A saturated loop never runs out of work, so catching up also ends after this long.
  static constexpr Duration kMaxCatchUp{3'000};

  explicit PauseDetector(Clock::time_point now) : last_turn_(now) {}

  /// Call at the start of each turn. Set `idle` if no file descriptor is ready and the previous turn left no work.
  /// Returns the length of the pause that precedes this turn, or zero.
  Duration beginTurn(Clock::time_point now, bool idle) {
    const auto elapsed = now - last_turn_;
    last_turn_ = now;
    if (elapsed > kMinPause) {
      resumed_at_ = now;
      caught_up_at_ = Clock::time_point::max();
      return std::chrono::duration_cast<Duration>(elapsed);
    }
    if (isCatchingUp() && (idle || now - resumed_at_ > kMaxCatchUp)) caught_up_at_ = now;
    return Duration::zero();
  }

  [[nodiscard]] bool isCatchingUp() const { return caught_up_at_ == Clock::time_point::max(); }

  /// Returns the time after which input that the loop began to read at `received` counts as delayed by a pause. If the
  /// input was read before the loop had caught up with its last pause, the result is in the past. Otherwise, the result
  /// is kMinPause after the start of this turn, which this turn reaches only if it is paused too.
  [[nodiscard]] Clock::time_point staleAt(Clock::time_point received) const {
    return received < caught_up_at_ ? Clock::time_point::min() : last_turn_ + kMinPause;
  }

 private:
  Clock::time_point last_turn_;
  Clock::time_point resumed_at_;
  Clock::time_point caught_up_at_ = Clock::time_point::min();
};

}  // namespace sse::net
