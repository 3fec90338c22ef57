#pragma once

#include <array>

#include "channel/reading.h"
#include "sse/metrics.h"

namespace sse::replica {

/// The metrics of the journal: how much it holds, and what its limits have removed. Owned by Replica. [control]
class JournalMetrics {
 public:
  explicit JournalMetrics(Metrics& metrics);
  void update(const channel::Totals& totals);

 private:
  Gauge& channels_;
  Gauge& events_;
  Gauge& bytes_;
  Gauge& budget_;
  Counter& by_channel_;
  Counter& by_age_;
  Counter& by_budget_;
  Gauge& budget_age_;
  Counter& forgotten_;
  Counter& views_;
  Counter& untried_;
  Gauge& state_;
  Counter& by_growth_;
  Gauge& growing_;
  Gauge& ended_;
  Counter& names_;
  Counter& left_out_;
  std::array<Counter*, 4> ends_{};  ///< by channel::Ending
  channel::Totals counted_;         ///< as of the last update
};

}  // namespace sse::replica
