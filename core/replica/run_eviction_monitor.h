#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "channel/journal.h"
#include "replica/log_pages.h"
#include "sse/bus.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::replica {

/// Watches for open runs that the event log no longer has, and polls the log while any run is open. Owned by
/// OrderedLog. [control]
///
/// - If the log evicts the beginning of a run, it warns, because a client that reloads then receives a gap.
/// - If the log has nothing left of a run, it has the run ended as `lost`. Otherwise a node that starts later would
///   treat the writer's next request as a new, complete run.
class RunEvictionMonitor {
 public:
  RunEvictionMonitor(channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control, Logger& log,
                     Metrics& metrics);

 private:
  void onEvents(const PeerEvents& message);
  void scheduleCheck();
  void check();
  void onEvicted(std::uint64_t upto);
  void warn(const std::string& channel);

  channel::Journal& journal_;
  LogPages& pages_;
  Bus& bus_;
  Loop& control_;
  Logger& log_;
  Counter& cut_runs_;
  std::map<std::string, std::uint64_t, std::less<>> beginnings_;  ///< the positions where open runs begin, by channel
  Clock::time_point next_log_line_{};
  Registration timer_;
  const Registration on_events_;
};

}  // namespace sse::replica
