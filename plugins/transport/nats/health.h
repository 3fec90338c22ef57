#pragma once

#include "sse/loop.h"

namespace sse::nats {

/// Decides when a server has timed out, and when to poll the stream's state. Polling is needed because a server that
/// hangs or has lost contact with its cluster may keep the connection open, and even send heartbeats. Owned by the
/// plugin; lives on the control thread. All times are readings of a RunningClock.
class Health {
 public:
  using Time = Clock::time_point;

  /// Resets the deadlines. Call it when a connection opens or closes.
  void begin(Time now);
  /// Records progress: the JetStream consumer sent something, or the stream was found.
  void hear(Time now) { heard_ = silent_since_ = now; }
  /// The time of the last progress.
  [[nodiscard]] Time heard() const { return heard_; }
  /// Records that bytes of any kind have arrived, even if they do not complete a message.
  void onData(Time now) { data_at_ = now; }

  /// Records that a consumer was requested. If the stream is `replicated`, the cluster may assign the consumer to an
  /// unresponsive server, and chooses again on each attempt. The first attempt therefore has a short timeout, the next
  /// two have longer ones, and then the cycle repeats.
  void follow(Time now, bool replicated);
  void followed(Time now);
  [[nodiscard]] bool isFollowing() const { return followed_by_ != kNever; }
  /// Resets the timeout for creating a consumer. Call it when the node has caught up.
  void settle() { timeout_ = kShort; }

  /// Whether it is time to poll the stream's state. Returns true every two seconds while there is a consumer.
  [[nodiscard]] bool isTimeToAsk(Time now);
  /// Records a request for the stream's state. Returns false if one is already outstanding.
  [[nodiscard]] bool ask(Time now);
  /// Records the response to a request for the stream's state. `led` is true if the stream has a leader that is in
  /// contact with a majority. Returns false if no leader has responded for a grace period. Servers that have lost their
  /// leader also respond, with stale state, so one such response is not yet a failure.
  [[nodiscard]] bool answered(Time now, bool led);

  /// Whether a response or a message from the consumer has timed out.
  [[nodiscard]] bool isOverdue(Time now) const;

 private:
  static constexpr Time kNever = Time::max();
  static constexpr Duration kShort{750};

  Time heard_;
  /// When the consumer's timeout started. This is `heard_`, postponed by the time spent waiting for responses from an
  /// unreplicated stream.
  Time silent_since_;
  Time data_at_;
  Time followed_by_ = kNever;
  Time ask_at_ = kNever;
  Time requested_at_ = kNever;  ///< when the outstanding request for the stream's state was sent
  Duration timeout_ = kShort;   ///< timeout for the next attempt to create a consumer
  bool replicated_ = false;
  Time leaderless_since_ = kNever;  ///< when the current series of responses without a leader began
};

}  // namespace sse::nats
