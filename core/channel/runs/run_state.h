#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "channel/entry.h"
#include "channel/runs/edits.h"
#include "channel/runs/log_rules.h"
#include "channel/runs/mark.h"
#include "channel/runs/rejected_ranges.h"
#include "channel/runs/relay_rules.h"
#include "channel/runs/run.h"

namespace sse::channel {

/// The state that results from the marks of one channel. A copyable value without locking, which can be rebuilt from
/// the event log.
///
/// Nodes do not coordinate before they append a mark. Each node validates every mark against the marks before it, and
/// accepts or rejects it according to log_rules.h, RelayRules or Edits.
struct RunState {
  Run run;
  Edits edits;
  RelayRules relay;
  RejectedRanges left_out;
  RejectedRanges discontinuities;  ///< marks that need a gap before them or, if rejected, in their place

  /// Validates the next mark from the event log, and either applies it or records it as rejected. Returns true if the
  /// mark is accepted. `max_ranges` limits the size of `left_out` and `discontinuities`.
  bool addFromLog(const Mark& mark, const Stamped& stamped, const PriorLoss& loss, std::size_t max_ranges);
  /// Records an event without a mark. Returns true if the event restarts the writer timeout, which it does when a run
  /// is in progress and has no writer.
  bool noteOrdinary(const Identity& id);
  /// Resets the state because the channel was deleted. The arguments are the deletion's event number and position.
  void erase(std::uint64_t number, std::uint64_t position);
};

/// A RunState plus what only this node knows about the channel. Owned by the channel's StoredLog and guarded by the
/// journal's lock.
struct LocalRunState : RunState {
  /// The number of the newest writer while the run is in progress, and 0 otherwise. A writer reads it without the lock
  /// to detect that it has been replaced or that its run has ended.
  std::shared_ptr<std::atomic<std::uint64_t>> turn = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::int64_t active_us = 0;                    ///< arrival time of the event that last restarted the writer timeout
  std::int64_t newest_published_us = INT64_MIN;  ///< latest publish time of any event that kept the run alive
  std::int64_t pause_us = 0;                     ///< requests should delay their Edits until this time; see PauseMark
  std::uint64_t gap_position = 0;                ///< position of the newest gap sent to all readers of the run
  bool counts_as_growing = false;                ///< the run is included in RunCounts as in progress
  bool counts_as_written = false;                ///< the run is included in RunCounts::written
  std::uint64_t end_order = 0;                   ///< key in Retention's list of ended channels, or 0 if not listed
  std::uint64_t edit_order = 0;  ///< key in Retention's list of channels that consist of Edits, or 0 if not listed
  std::uint64_t idle_order = 0;  ///< key in Retention::idleRuns, or 0 if not listed
  std::size_t state_bytes = 0;   ///< this channel's share of RunCounts::state_bytes

  // The following fields apply when this node has not read the event log from its beginning.
  std::uint64_t unknown_upto = 0;  ///< the channel may have unread marks up to this position; 0 if all are known
  bool follows_unknown = false;    ///< the unread part has a run, so a writer must recover the channel first
  bool skips = false;              ///< new marks cannot be validated, and are skipped until recovery

  /// Records that the channel's past is now fully known.
  void notePast() {
    unknown_upto = 0;
    follows_unknown = false;
    skips = false;
  }
};

}  // namespace sse::channel
