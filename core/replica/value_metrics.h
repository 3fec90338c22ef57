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
  Gauge& removals_ = metrics_.gauge("sse_channel_latest_removals", "removals that are kept for readers who return");
  Gauge& bytes_ = metrics_.gauge("sse_channel_latest_bytes", "memory of the current values");
  Gauge& budget_ =
      metrics_.gauge("sse_channel_latest_budget_bytes", "most memory for them: latest.budget; 0 without a group");
  Gauge& unsaved_ =
      metrics_.gauge("sse_channel_latest_unsaved", "numbers of the log by which the saved copy is behind");
  Counter& refused_ =
      metrics_.counter("sse_channel_latest_refused_total", "publishes refused because of latest.budget");
  Counter& unsavable_ = metrics_.counter("sse_channel_latest_unsavable_total",
                                         "changes of values rejected because storage could not save them");
  Counter& early_ = metrics_.counter("sse_channel_latest_removals_forgotten_total",
                                     "removals forgotten before their time because of latest.budget");
  Counter& walked_ = metrics_.counter("sse_channel_latest_patterns_unindexed_total",
                                      "patterns whose readers look through all values, for lack of an index");
};

}  // namespace sse::replica
