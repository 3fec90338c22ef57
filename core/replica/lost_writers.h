#pragma once

#include <cstddef>
#include <string>

#include "publish/appender.h"

namespace sse::replica {

/// Ends a run as `lost` when its writer, the request that streams into it, has been silent for longer than its timeout.
/// Every node appends an End mark for such a run, and the first one is accepted. Owned by Replica, and used on the
/// control thread.
///
/// A node that is lagging ends no runs. With an event log, silence is measured only while the log is reachable: the
/// node checks it every second while a run is in progress, and once more before it appends an End. For example, after
/// Redis has been unreachable for 17 s, every writer's timeout starts again.
///
/// An event log can be readable but reject writes, for example when it is full. After the log has rejected an End, the
/// node ends no more runs until a test write, the *probe*, succeeds. The probe is a mark that has no effect (a
/// channel::PauseMark of 0 ms).
class LostWriters {
 public:
  /// `appender` must be the control thread's Appender.
  explicit LostWriters(publish::Appender& appender) : appender_(appender) {}

  /// Appends the Ends that are due. Call it after each Journal::sweep, several times per second. Set `marks_wait` while
  /// marks from peers are buffered waiting for earlier events; no new Ends are collected during that time.
  void tick(bool marks_wait);

 private:
  void askLog();
  void probe();
  void append(publish::Submissions ends);
  void restartTimeouts();

  publish::Appender& appender_;
  publish::Submissions overdue_;
  std::size_t in_flight_ = 0;  ///< Ends and probes in flight
  std::string refused_;        ///< channel of an End that the log rejected; empty while the log accepts writes
  Clock::time_point ticked_;
  Clock::time_point unsure_until_;  ///< until then, writers' marks may still be unread, so no run is ended
  Clock::time_point asked_;         ///< when the log was last checked or probed
  bool asking_ = false;
  bool log_away_ = false;  ///< the last check of the log failed or was too slow
};

}  // namespace sse::replica
