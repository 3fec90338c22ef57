#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "channel/journal.h"
#include "sse/bus.h"
#include "sse/log.h"
#include "sse/log_status.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::replica {

/// Warns when the event log evicts the beginning of a run that is still open, because a client that reloads then
/// receives a gap. It remembers the open runs whose beginning this node has read. Owned by OrderedLog. [control]
class RunEvictionMonitor {
 public:
  RunEvictionMonitor(channel::Journal& journal, Bus& bus, const Loop& control, Logger& log, Metrics& metrics);

 private:
  void onEvents(const PeerEvents& message);
  void onEvicted(const LogEventsEvicted& message);

  channel::Journal& journal_;
  Bus& bus_;
  const Loop& control_;
  Logger& log_;
  Counter& cut_runs_;
  std::map<std::string, Identity, std::less<>> beginnings_;  ///< of open runs, by channel
  bool has_reports_ = false;  ///< the transport reports evictions; otherwise nothing would bound `beginnings_`
  Clock::time_point next_log_line_{};
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::replica
