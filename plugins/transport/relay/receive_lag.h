#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "sse/event.h"
#include "sse/loop.h"

namespace sse::relay {

/// Estimates how late one peer's events reach this node: the time that they waited at the peer, plus the round-trip
/// time of a *probe* on the same connection. Each is measured with one node's monotonic clock, so clock skew has no
/// effect. Owned by an Inbound. [control]
///
/// A probe is sent only after events or a checkpoint. An idle peer sends a checkpoint when it has been silent for five
/// seconds, so more frequent probes would suppress those checkpoints.
class ReceiveLag {
 public:
  /// A probe is a Count frame with this ticket, which no request for statistics uses.
  static constexpr std::uint64_t kProbeTicket = 0;
  static constexpr Duration kMinProbeInterval{1'000};

  /// Records a live event that was `age_ms` old when the peer sent it.
  void onEvent(std::uint32_t age_ms) {
    backlog_ = Duration(age_ms == kUnknownAge ? 0 : age_ms);
    wants_probe_ = true;
  }
  /// Records a checkpoint, which a peer sends when it has no events left to send.
  void onCheckpoint() { onEvent(0); }
  /// Returns true if the caller must send a probe now.
  [[nodiscard]] bool beginProbe(Clock::time_point now) {
    if (!wants_probe_ || sent_at_ || now < next_probe_) return false;
    wants_probe_ = false;
    sent_at_ = now;
    next_probe_ = now + kMinProbeInterval;
    return true;
  }
  void endProbe(Clock::time_point now) {
    if (sent_at_) round_trip_ = now - *sent_at_;
    sent_at_.reset();
  }

  /// Returns the lag. `due` is the time by which the peer's next frame should have arrived.
  [[nodiscard]] Duration at(Clock::time_point now, Clock::time_point due) const {
    return backlog_ + std::chrono::floor<Duration>(std::max({round_trip_, now - sent_at_.value_or(now), now - due}));
  }

 private:
  Duration backlog_{};
  Clock::duration round_trip_{};
  bool wants_probe_ = false;
  std::optional<Clock::time_point> sent_at_;  ///< of the probe that awaits its response
  Clock::time_point next_probe_;
};

}  // namespace sse::relay
