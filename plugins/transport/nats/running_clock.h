#pragma once

#include <algorithm>
#include <utility>

#include "sse/loop.h"

namespace sse::nats {

/// A clock that stops while the control thread is suspended or starved. The server's messages wait unread in the socket
/// during that time, so it must not count toward the server's timeouts. [control]
class RunningClock {
 public:
  /// A longer interval between two readings counts as only this long, so read the clock more often.
  static constexpr Duration kMaxStep{500};

  /// Returns the clock's time, which is comparable only with its other readings.
  Clock::time_point read(Clock::time_point loop_time) {
    time_ += std::min<Clock::duration>(loop_time - std::exchange(last_read_, loop_time), kMaxStep);
    return time_;
  }

 private:
  Clock::time_point time_;
  Clock::time_point last_read_;
};

}  // namespace sse::nats
