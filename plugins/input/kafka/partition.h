#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "input/kafka/commit_metadata.h"
#include "sse/loop.h"

namespace sse::kafka {

struct PartitionId {
  std::string topic;
  std::int32_t number = 0;
  auto operator<=>(const PartitionId&) const = default;
};

/// This node's progress in a partition that the consumer group has assigned to it.
struct Partition {
  /// Offsets that Kafka did not deliver, from `from` up to but excluding `to`.
  struct Hole {
    std::int64_t from;
    std::int64_t to;
  };
  /// The partition's end offset at a Unix time.
  struct Target {
    std::int64_t end;
    std::int64_t time_ms;
  };

  std::string name;  ///< `topic/number`
  /// The offset to read next. It is negative until Kafka has resolved "earliest" or "latest".
  std::int64_t next = -1;
  /// The offset to commit: no record before it is needed again. Negative: none is known yet.
  std::int64_t safe = -1;
  /// The partition's end offset when it was last queried, or negative if it is unknown.
  std::int64_t end = -1;
  /// Kept until the partition's start offset is known, which distinguishes expiry from compaction.
  std::optional<Hole> hole = {};
  /// The ID of the newest event that was published from this partition.
  std::string newest_id = {};
  /// The beginning of each idempotency key, before `name`.
  std::string key_prefix = {};
  CommitMetadata metadata = {};
  /// A mark that is true for the records that were read. Kafka has to confirm it for all others.
  TimeMark proposed_mark = {};
  /// When `safe` reaches this target, its time becomes CommitMetadata::synced_ms.
  std::optional<Target> target = {};
  /// When the partition last delivered a message, or was known to have none.
  Clock::time_point active_at = {};
  bool is_fetching = false;  ///< it has delivered a message since it was assigned
  bool is_table = false;     ///< its keys are the rows of a live table
  bool is_loading = false;   ///< it is read from its beginning into a table, and has not reached its end yet
};

using Partitions = std::map<PartitionId, Partition>;
/// An offset or a timestamp for each partition.
using Positions = std::map<PartitionId, std::int64_t>;

}  // namespace sse::kafka
