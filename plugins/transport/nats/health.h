#pragma once

#include "sse/loop.h"

namespace sse::nats {

/// Tells when a server has been silent for too long, and when to ask it how the stream is. A server that hangs or has
/// lost its cluster may keep the connection, and even send heartbeats. Owned by the plugin; lives on the control
/// thread. All times are readings of a RunningClock.
class Health {
 public:
  using Time = Clock::time_point;

  /// A connection begins, or ends.
  void begin(Time now);
  /// The connection made progress: the consumer sent something, or the stream was found.
  void hear(Time now) { heard_ = silent_since_ = now; }
  /// When that was last.
  [[nodiscard]] Time heard() const { return heard_; }
  /// Bytes of any kind have arrived, even if they do not complete a message.
  void onData(Time now) { data_at_ = now; }

  /// A consumer is asked for. `replicated`: several servers have the stream. They may choose one for the consumer that
  /// does not answer, and choose anew the next time. So the first try is short, the next two are longer, and then it
  /// begins again.
  void follow(Time now, bool replicated);
  void followed(Time now);
  [[nodiscard]] bool isFollowing() const { return followed_by_ != kNever; }
  /// The node has the newest events.
  void settle() { patience_ = kShort; }

  /// True every two seconds while there is a consumer.
  [[nodiscard]] bool isTimeToAsk(Time now);
  /// The stream's state is asked for; false: it is already.
  [[nodiscard]] bool ask(Time now);
  /// It is known. `led` as in StreamState. False if no leader has answered for some time. Servers that have lost it
  /// answer as well, with an old state, so the next answer may be better.
  [[nodiscard]] bool answered(Time now, bool led);

  /// True if the server should have answered, or sent something.
  [[nodiscard]] bool isOverdue(Time now) const;

 private:
  static constexpr Time kNever = Time::max();
  static constexpr Duration kShort{750};

  Time heard_;
  Time silent_since_;  ///< `heard_`, plus the time since then that a single server took to respond
  Time data_at_;
  Time followed_by_ = kNever;
  Time ask_at_ = kNever;
  Time requested_at_ = kNever;  ///< of the outstanding request for the stream's state
  Duration patience_ = kShort;  ///< with the next try to make a consumer
  bool replicated_ = false;
  Time leaderless_since_ = kNever;  ///< no leader has answered since
};

}  // namespace sse::nats
