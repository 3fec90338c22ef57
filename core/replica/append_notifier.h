#pragma once

#include <atomic>
#include <cstdint>

#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"

namespace sse::replica {

/// Notifies transports that events were published on this node, by publishing `EventsAppended` on the bus from the
/// control thread. Notifications are coalesced: each transport reads the journal from its own cursor, so it needs only
/// the newest position, and at most one notification is queued at a time.
///
/// Owned by Replica. It must outlive the event loops, which call it concurrently.
class AppendNotifier {
 public:
  /// `control` is the event loop of the control thread.
  AppendNotifier(Bus& bus, Loop& control) : bus_(bus), control_(control) {}

  /// Records that an event published on this node was appended to the journal at `position`. Calls may arrive out of
  /// order; the highest position is kept. Call notify() afterwards. [any]
  void appended(std::uint64_t position) {
    auto known = newest_.load(std::memory_order_relaxed);
    while (known < position && !newest_.compare_exchange_weak(known, position, std::memory_order_acq_rel)) {
    }
  }

  /// Returns the journal position of the newest event published on this node, or 0 if there is none. [any]
  [[nodiscard]] std::uint64_t newest() const { return newest_.load(std::memory_order_acquire); }

  /// Schedules an `EventsAppended` message if the newest position has changed since the last one and a transport
  /// subscribes to it. Otherwise it returns without locking or allocating. [any]
  void notify() {
    const auto position = newest();
    if (position == notified_.load(std::memory_order_relaxed) || !bus_.wanted(EventsAppended::kTopic)) return;
    notified_.store(position, std::memory_order_relaxed);
    if (pending_.exchange(true, std::memory_order_acq_rel)) return;
    control_.post([this] {
      // Clear the flag with an exchange, because the load of `newest_` below could be reordered before a plain store.
      // The message could then miss the event of a loop that still saw `pending_` set and therefore posted nothing.
      pending_.exchange(false, std::memory_order_acq_rel);
      bus_.publish(EventsAppended{newest()});
    });
  }

 private:
  Bus& bus_;
  Loop& control_;
  std::atomic<std::uint64_t> newest_{0};
  std::atomic<std::uint64_t> notified_{0};
  std::atomic<bool> pending_{false};  ///< a notification is queued on the control thread
};

}  // namespace sse::replica
