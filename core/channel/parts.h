#pragma once

#include <algorithm>

#include "base/mutex.h"
#include "channel/intake.h"
#include "channel/position_names.h"
#include "channel/retention.h"
#include "channel/skipped_ranges.h"
#include "channel/store.h"
#include "channel/wake_list.h"

namespace sse::channel {

/// The components of the journal and the single lock that guards them. Clang rejects code that accesses a component
/// without the lock. Owned by the journal, and used by History, Listing, Runs and CurrentValues.
struct Parts {
  Parts(const Tag& tag, const Limits& limits)
      : own(tag),
        value_groups(limits),
        names(tag),
        store(names),
        retention(tag, store, limits),
        open_runs(retention.open_runs),
        values(wakes),
        value_intake(value_groups, names, retention.limits(), values),
        intake(tag, names, store, retention, wakes, value_intake) {}

  /// Returns the node's checkpoint at `position`, with the highest event number of each epoch. It assumes that only the
  /// node's own events follow `position`.
  [[nodiscard]] Checkpoint checkpoint(std::uint64_t position) const SSE_REQUIRES(mutex) {
    Checkpoint checkpoint{own, position, intake.arrived.heard(), std::min(position, intake.ownHead())};
    checkpoint.highest.insert(checkpoint.highest.begin(), {own, position});
    return checkpoint;
  }

  const Tag own;
  const ValueGroups value_groups;
  PositionNames names;        ///< read without the lock, changed with it
  mutable base::Mutex mutex;  ///< held while entries are added or their references copied, never across I/O
  Store store SSE_GUARDED_BY(mutex);
  Retention retention SSE_GUARDED_BY(mutex);
  const OpenRunFilter& open_runs;  ///< read without the lock
  WakeList wakes SSE_GUARDED_BY(mutex);
  ValueTable values SSE_GUARDED_BY(mutex);
  ValueIntake value_intake SSE_GUARDED_BY(mutex);
  Intake intake SSE_GUARDED_BY(mutex);
  SkippedRanges skipped SSE_GUARDED_BY(mutex);
  bool joined SSE_GUARDED_BY(mutex) = false;  ///< true once any reader has joined a channel
};

}  // namespace sse::channel
