#pragma once

#include "sse/host.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "transport/disk/event_file.h"

namespace sse::disk {

/// Turns the Status of an EventFile into metrics and log messages. Owned by the plugin. [control]
class StatusReporter {
 public:
  explicit StatusReporter(Host& host);

  void report(const Status& status, bool scrubs_values);

 private:
  Host& host_;
  Gauge& index_bytes_;
  Gauge& index_blocks_;
  Gauge& condensed_blocks_;
  Counter& repairs_;
  Gauge& keys_;
  Counter& evicted_keys_;
  Gauge& erasing_;
  Clock::time_point next_eviction_warning_;
};

}  // namespace sse::disk
