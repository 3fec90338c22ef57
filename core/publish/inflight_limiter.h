#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>

namespace sse::publish {

/// Limits the chunks of runs that are in flight to the event log. All writers (writer.h) on a node share one pool of
/// slots, and queue when none are free. A slow log therefore slows the writers down before they reach the node's limit
/// on pending appends (LogAppends::kMaxEvents), which leaves room for other publishers. Owned by Shared. All
/// functions: [any]
///
/// A writer reserves kLot slots, splits its input into chunks, and then calls `exchange` to keep only the slots that
/// the chunks need. It releases those when the log has responded.
class InflightLimiter {
 public:
  static constexpr std::size_t kSlots = 2048;
  static constexpr std::size_t kLot = 256;
  /// A chunk uses one slot, plus one for each kSlotBytes of its size. This bounds the bytes in flight, which all have
  /// to cross a slow link before the log's timeout expires.
  static constexpr std::size_t kSlotBytes = 1 << 10;

  /// Reserves kLot slots. Returns true if they were available immediately. Otherwise returns false and calls `granted`,
  /// on any thread, once they are reserved. Waiting callers are served in order.
  [[nodiscard]] bool reserve(std::function<void()> granted);
  /// Releases `given` slots and acquires `taken` slots, even if that exceeds kSlots. May call the `granted` callbacks
  /// of waiting writers.
  void exchange(std::size_t given, std::size_t taken);

 private:
  std::mutex mutex_;
  std::size_t used_ = 0;
  std::deque<std::function<void()>> waiting_;
};

}  // namespace sse::publish
