#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>

namespace sse::kafka {

struct PartitionId {
  std::string topic;
  std::int32_t number = 0;
  auto operator<=>(const PartitionId&) const = default;
};

/// This node's progress in a partition that the consumer group has assigned to it.
struct Partition {
  std::string name;  ///< `topic/number`
  /// The offset to read next. It is negative until Kafka has resolved "earliest" or "latest".
  std::int64_t next = -1;
  /// The offset to commit: no record before it is needed again. Negative: none is known yet.
  std::int64_t safe = -1;
  /// The partition's end offset when it was last queried, or negative if it is unknown.
  std::int64_t end = -1;
  /// A requested offset that Kafka no longer has, or negative if there is none. It is kept until the next message shows
  /// how many offsets are missing.
  std::int64_t missing_from = -1;
  /// The ID of the newest event that was published from this partition.
  std::string newest_id = {};
};

using Partitions = std::map<PartitionId, Partition>;

}  // namespace sse::kafka
