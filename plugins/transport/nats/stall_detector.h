#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "sse/loop.h"

namespace sse::nats {

/// Detects a consumer that still sends heartbeats but no longer delivers the stream's messages. [control]
///
/// A stall is measured from the response that first showed undelivered messages to the sending of a later request. So
/// neither frequent checks nor delayed responses make a slow consumer look stalled.
class StallDetector {
 public:
  static constexpr Duration kTimeout{3'500};

  /// The result of one request for the stream's state.
  struct Sample {
    std::uint64_t delivered = 0;  ///< the sequence number that the node has read up to
    std::uint64_t newest = 0;     ///< the stream's newest sequence number
    Clock::time_point requested_at = {};
    Clock::time_point received_at = {};
  };

  /// If nothing was delivered for kTimeout although the stream had more, returns the sequence number up to which
  /// messages are overdue. The caller must still check that they have not been deleted.
  [[nodiscard]] std::optional<std::uint64_t> check(const Sample& sample) {
    if (sample.delivered != baseline_.delivered || sample.delivered >= baseline_.newest) {
      baseline_ = sample;
      return std::nullopt;
    }
    if (sample.requested_at < baseline_.received_at + kTimeout) return std::nullopt;
    return std::exchange(baseline_, sample).newest;
  }

 private:
  Sample baseline_;
};

}  // namespace sse::nats
