#pragma once

#include <algorithm>

#include "base/mutex.h"
#include "channel/intake.h"
#include "channel/position_names.h"
#include "channel/retention.h"
#include "channel/store.h"
#include "channel/wake_list.h"

namespace sse::channel {

/// The parts of the journal and the one lock that guards them all. Clang refuses code that touches a part without the
/// lock. Owned by the journal; History, Listing and Runs read from it.
struct Parts {
  Parts(const Tag& tag, const Limits& limits)
      : own(tag),
        names(tag),
        store(names),
        retention(tag, store, limits),
        intake(tag, names, store, retention, wakes) {}

  /// How far this node is, and what it has of each epoch, if nothing but its own events came after `position`.
  [[nodiscard]] Checkpoint checkpoint(std::uint64_t position) const SSE_REQUIRES(mutex) {
    Checkpoint checkpoint{own, position, intake.arrived.heard(), std::min(position, intake.ownHead())};
    checkpoint.highest.insert(checkpoint.highest.begin(), {own, position});
    return checkpoint;
  }

  const Tag own;
  PositionNames names;        ///< read without the lock, changed with it
  mutable base::Mutex mutex;  ///< held while references are linked or copied, never across I/O
  Store store SSE_GUARDED_BY(mutex);
  Retention retention SSE_GUARDED_BY(mutex);
  WakeList wakes SSE_GUARDED_BY(mutex);
  Intake intake SSE_GUARDED_BY(mutex);
  bool joined SSE_GUARDED_BY(mutex) = false;  ///< somebody has read here
};

}  // namespace sse::channel
