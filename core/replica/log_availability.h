#pragma once

#include "sse/bus.h"
#include "sse/log_status.h"
#include "sse/metrics.h"

namespace sse::replica {

/// Tracks whether the event log can be read and written, in the same way for every persistent transport, and exports
/// that as `sse_log_up`. Owned by OrderedLog. [control]
class LogAvailability {
 public:
  LogAvailability(Bus& bus, Metrics& metrics)
      : up_(metrics.gauge("sse_log_up", "1 while the event log can be read and written")),
        subscription_(bus.subscribe<LogAvailabilityChanged>([this](const LogAvailabilityChanged& message) {
          is_failing_ = !message.available;
          updateGauge();
        })) {}

  /// Records that the node has read the log's newest events. Until then, the log counts as unavailable.
  void noteRead() {
    was_read_ = true;
    updateGauge();
  }
  [[nodiscard]] bool isUp() const { return was_read_ && !is_failing_; }

 private:
  void updateGauge() { up_.set(isUp() ? 1 : 0); }

  Gauge& up_;
  bool was_read_ = false;
  bool is_failing_ = false;
  const Registration subscription_;
};

}  // namespace sse::replica
