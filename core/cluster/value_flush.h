#pragma once

#include <functional>

#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/value_handover.h"

namespace sse::cluster {

/// Delays the exit of a stopping node until the transport reports that a peer has copied its current values. The wait
/// ends early if the copy stalls. The transport logs the outcome. Owned by Drain, and used on the control thread.
class ValueFlush {
 public:
  /// Limits the whole wait, even if the copy keeps making progress. A longer `stall_timeout` takes precedence.
  static constexpr Duration kMaxWait{60'000};

  ValueFlush(Bus& bus, Loop& loop);
  ValueFlush(const ValueFlush&) = delete;
  ValueFlush& operator=(const ValueFlush&) = delete;

  /// Calls `done` once, asynchronously: when the values no longer need to be copied to a peer, or when the copy has
  /// made no progress for `stall_timeout`. [control]
  void begin(Duration stall_timeout, std::function<void()> done);
  /// Stops waiting without calling `done`. [control]
  void cancel();

  /// Returns the transport's latest report on the progress of the copy. [control]
  [[nodiscard]] const ValueHandoverChanged& state() const { return state_; }

 private:
  void restartTimer();

  Loop& loop_;
  ValueHandoverChanged state_;
  Duration stall_timeout_{0};
  Clock::time_point deadline_;
  std::function<void()> done_;
  Registration timer_;
  Registration reports_;
};

}  // namespace sse::cluster
