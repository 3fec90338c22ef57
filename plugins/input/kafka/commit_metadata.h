#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace sse::kafka {

/// Why a live table may differ from its topic. The numbers are stored in Kafka.
enum class TableFault : std::uint8_t {
  None = 0,
  MovedKeys = 1,
  Rewound = 2,
  ExpiredRecords = 3,
  ExpiredTombstones = 4,
  LeftoverValues = 5,
};

/// States that no record before `offset` has a timestamp of `time_ms` or later. Appending, compaction and retention
/// keep that true. If it becomes false, the partition's records have been replaced.
struct TimeMark {
  std::int64_t offset = 0;  ///< 0 if there is no mark
  std::int64_t time_ms = 0;
  bool operator==(const TimeMark&) const = default;
};

/// What a partition's owner stores with each offset commit, for the next owner. A plain value. [any]
///
/// The format is `sse-cluster relay FIELDS EPOCH` with the relay, and `sse-cluster log FIELDS` otherwise. Each field is
/// `name=number`. Version 0.3.0 writes no fields, and reads only the first two words and the epoch.
struct CommitMetadata {
  static constexpr std::string_view kRelayPrefix = "sse-cluster relay ";

  /// Missing and malformed fields keep their defaults, and unknown ones are ignored.
  static CommitMetadata parse(std::string_view stored);
  /// `epoch` is empty with a persistent transport.
  [[nodiscard]] std::string format(std::string_view epoch) const;
  bool operator==(const CommitMetadata&) const = default;

  TimeMark mark = {};
  std::int64_t partition_count = 0;  ///< of the topic, or 0 if it is unknown
  /// Unix time before which every tombstone that affects the table has been read, or 0 if it is unknown.
  std::int64_t synced_ms = 0;
  /// How far the reader was behind when it found offsets missing. It is 0 once that has been compared with the
  /// retention of tombstones.
  std::int64_t behind_ms = 0;
  TableFault fault = TableFault::None;
  bool has_moved_keys = false;  ///< a key may have records in several partitions
  bool has_group_keys = false;  ///< the idempotency keys include the consumer group
};

}  // namespace sse::kafka
