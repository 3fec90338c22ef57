#pragma once

#include <atomic>
#include <cstdint>

#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"

namespace sse::replica {

/// Tells transports that events were published on this node. Many appends become one message: transports read the
/// journal from their cursors, so they need only its newest position. Owned by Replica, outlives the loops.
class AppendNotifier {
 public:
  /// `control` is the control thread's.
  AppendNotifier(Bus& bus, Loop& control) : bus_(bus), control_(control) {}

  /// The journal has an event of this node at `position`. Loops may call this in any order of positions. [any]
  void appended(std::uint64_t position) {
    auto known = newest_.load(std::memory_order_relaxed);
    while (known < position && !newest_.compare_exchange_weak(known, position, std::memory_order_acq_rel)) {
    }
  }

  /// Position of the newest event that was published on this node; 0: none. [any]
  [[nodiscard]] std::uint64_t newest() const { return newest_.load(std::memory_order_acquire); }

  /// Publishes `EventsAppended` if there is news and a subscriber for it. Cheap where there is none. [any]
  void notify() {
    const auto position = newest();
    if (position == notified_.load(std::memory_order_relaxed) || !bus_.wanted(EventsAppended::kTopic)) return;
    notified_.store(position, std::memory_order_relaxed);
    if (pending_.exchange(true, std::memory_order_acq_rel)) return;
    control_.post([this] {
      // Not a store: the load of newest_ could pass it, and miss the event of a loop that still saw pending_ set.
      pending_.exchange(false, std::memory_order_acq_rel);
      bus_.publish(EventsAppended{newest()});
    });
  }

 private:
  Bus& bus_;
  Loop& control_;
  std::atomic<std::uint64_t> newest_{0};
  std::atomic<std::uint64_t> notified_{0};
  std::atomic<bool> pending_{false};  ///< the control thread has yet to publish
};

}  // namespace sse::replica
