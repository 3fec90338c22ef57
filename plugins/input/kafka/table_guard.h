#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "input/kafka/assignment.h"
#include "input/kafka/batch.h"
#include "input/kafka/config.h"
#include "input/kafka/partition.h"
#include "input/kafka/survey.h"
#include "sse/values.h"

namespace sse::kafka {

/// Keeps live tables equal to their topics where it can, and otherwise records a TableFault in the partition's commit
/// metadata. Owned by the Reader, like the objects that it refers to. [control]
///
/// After a topic has gained partitions, a key can have records in two of them. While it *loads* a table, by reading
/// partitions from their beginning, the guard therefore orders each key's records by timestamp. That is sufficient only
/// if this node loads all partitions of the topic without a rebalance.
class TableGuard {
 public:
  static constexpr std::size_t kMaxLoadingKeys = 1'000'000;

  /// `values` is null if no channel group keeps current values.
  TableGuard(const Config& config, const ValueSync* values, Partitions& partitions)
      : config_(config), values_(values), partitions_(partitions) {}

  /// Whether the topic is read from its beginning into current values.
  [[nodiscard]] bool feedsValues(const std::string& topic) const;
  /// Whether, in addition, its records select their channels.
  [[nodiscard]] bool isTable(const std::string& topic) const;
  /// Sets `had_values` for the new tables that already have values, and returns true if that changed anything. The
  /// assignment must then be queried again, because another node may have just started to load the table.
  bool findValues(Assignment& assignment) const;

  /// Call it after the partitions have been assigned.
  void assigned(const Assignment& assignment, std::int64_t now_ms);
  void released();

  /// Returns false if the record must be skipped, because another partition had a newer record with the same key.
  bool admit(const PartitionId& id, std::string_view key, const Record& record);
  void reachedEnd(const PartitionId& id, Partition& partition);
  /// Kafka has skipped offsets, which may have been tombstones.
  void foundHole(Partition& partition, std::int64_t now_ms) const;
  void surveyed(const PartitionId& id, const Survey::Finding& finding, std::int64_t started_ms);
  /// Records the fault if the partition belongs to a table.
  static void suspect(Partition& partition, TableFault fault);

  /// The partitions' faults, except for those that a running load will resolve.
  [[nodiscard]] std::map<PartitionId, TableFault> faults() const;
  /// Returns the topics whose load has ended since the last call, each with the number of records that it skipped.
  std::map<std::string, std::size_t> takeLoaded() { return std::exchange(loaded_, {}); }
  /// The number of keys whose timestamps are in memory.
  [[nodiscard]] std::size_t loadingKeys() const;

 private:
  struct NewestRecord {
    std::size_t key_hash;
    std::int64_t timestamp_ms;
    std::int32_t partition;
  };
  struct Load {
    std::int32_t remaining = 0;                            ///< partitions that have not reached their end
    bool is_complete = false;                              ///< it orders all keys in all partitions of the topic
    std::size_t outdated = 0;                              ///< records that were skipped
    std::unordered_map<std::string, NewestRecord> newest;  ///< by channel
  };

  [[nodiscard]] bool hasValues(const std::string& topic) const;

  const Config& config_;
  const ValueSync* const values_;
  Partitions& partitions_;
  std::map<std::string, Load> loads_;  ///< by topic
  std::map<std::string, std::size_t> loaded_;
};

}  // namespace sse::kafka
