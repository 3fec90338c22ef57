#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "input/kafka/monitor.h"
#include "input/kafka/partition.h"
#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/messages.h"

namespace sse::kafka {

/// A record that has been read, and the event that it becomes.
struct Record {
  Partition* partition;
  std::int64_t offset;
  std::int64_t timestamp_ms;  ///< Unix time, or negative if the record has no timestamp
  Publication event;
};

/// Publishes a series of records in order, and keeps them until each one is published or permanently rejected. Owned by
/// the Reader, which decides when to publish and to retry. The records' partitions must outlive them. [control]
///
/// A channel's current value has to be its last record. Suppose that storage rejects `price 1` and accepts `price 2`.
/// The retry of `price 1`, on this node or the partition's next owner, would then replace the newer value. The event
/// IDs reveal that, and the batch publishes `price 2` once more.
class Batch {
 public:
  /// `values` is null if no channel group keeps current values. `on_idle` is called when every call of Host::publish
  /// has completed.
  Batch(Host& host, const ValueSync* values, Monitor& monitor, std::function<void()> on_idle)
      : host_(host), values_(values), monitor_(monitor), on_idle_(std::move(on_idle)) {}

  /// Requires that `publish` has not been called since the batch was last empty.
  void add(const Record& record);
  /// Publishes the remaining records. If the batch is not empty at `on_idle`, call `publish` again.
  void publish();
  /// Drops the records. Requires `!isPublishing()`.
  void clear();

  [[nodiscard]] bool isPublishing() const { return pending_ > 0; }
  /// True if the node could not accept an event in the last call of `publish`.
  [[nodiscard]] bool wasUnavailable() const { return was_unavailable_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t size() const { return size_; }
  /// The lowest timestamp of the records, or `now_ms` if that is lower.
  [[nodiscard]] std::int64_t oldestTimestamp(std::int64_t now_ms) const;

 private:
  struct Entry {
    Record record;
    std::string key;      ///< the idempotency key
    std::string id = {};  ///< the event's ID, once it is published
    bool is_done = false;
  };

  [[nodiscard]] std::span<Entry> entries() { return {entries_.data(), size_}; }
  void complete(Entry& entry, const Result<std::string>& id);
  void finish();
  /// Finds the records whose value an older record may have overwritten, and marks them to be published again.
  void repairValues();
  /// Whether the event `id` may have been stored before the event `other`.
  [[nodiscard]] bool mayPrecede(const std::string& id, const std::string& other) const;

  Host& host_;
  const ValueSync* const values_;
  Monitor& monitor_;
  const std::function<void()> on_idle_;
  Lifetime alive_;
  std::vector<Entry> entries_;  ///< the first `size_` are in use; the others keep their buffers for the next batch
  std::size_t size_ = 0;
  std::size_t pending_ = 0;  ///< calls of Host::publish that have not completed
  bool was_unavailable_ = false;
  bool is_repairing_ = false;
  bool has_log_ = false;
  const Registration log_changed_ = host_.bus().subscribe<LogChanged>([this](const LogChanged&) { has_log_ = true; });
};

}  // namespace sse::kafka
