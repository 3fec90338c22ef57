#pragma once

#include <cstdint>

#include "channel/values/current_values.h"
#include "sse/metrics.h"

namespace sse::replica {

/// The metrics of current values. Owned by Replica. [control]
class ValueMetrics {
 public:
  explicit ValueMetrics(Metrics& metrics) : metrics_(metrics) {}

  void update(const channel::CurrentValues::Totals& totals) {
    values_.set(static_cast<std::int64_t>(totals.values));
    removals_.set(static_cast<std::int64_t>(totals.removals));
    bytes_.set(static_cast<std::int64_t>(totals.bytes));
    budget_.set(static_cast<std::int64_t>(totals.budget));
    unsaved_.set(static_cast<std::int64_t>(totals.unsaved));
    refused_.add(totals.counts.refused - refused_.value());
    unsavable_.add(totals.counts.unsavable - unsavable_.value());
    early_.add(totals.counts.forgotten_early - early_.value());
    walked_.add(totals.walked - walked_.value());
  }

 private:
  Metrics& metrics_;
  Gauge& values_ = metrics_.gauge("sse_channel_latest_values", "channels that have a current value");
  Gauge& removals_ = metrics_.gauge("sse_channel_latest_removals", "removals retained for reconnecting subscribers");
  Gauge& bytes_ = metrics_.gauge("sse_channel_latest_bytes", "memory used by current values");
  Gauge& budget_ = metrics_.gauge("sse_channel_latest_budget_bytes",
                                  "memory limit for current values (latest.budget); 0 if no channel group has latest");
  Gauge& unsaved_ =
      metrics_.gauge("sse_channel_latest_unsaved",
                     "how far the saved copy of the values lags behind the event log, in sequence numbers");
  Counter& refused_ =
      metrics_.counter("sse_channel_latest_refused_total", "publishes rejected because of latest.budget");
  Counter& unsavable_ =
      metrics_.counter("sse_channel_latest_unsavable_total",
                       "changes of values rejected with 503 because the saved copy could not be written");
  Counter& early_ = metrics_.counter("sse_channel_latest_removals_forgotten_total",
                                     "removals evicted early because of latest.budget");
  Counter& walked_ = metrics_.counter("sse_channel_latest_patterns_unindexed_total",
                                      "patterns that have no index, so that their subscribers must scan all values");
};

}  // namespace sse::replica
