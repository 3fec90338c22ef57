#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "input/kafka/commit_metadata.h"
#include "input/kafka/inspector.h"
#include "input/kafka/partition.h"

namespace sse::kafka {

/// One round of the periodic queries for what fetching does not reveal: a stalled partition, a recreated topic, and
/// expired tombstones. The Reader creates it, a worker thread runs it, and then the Reader applies its findings.
class Survey {
 public:
  struct Finding {
    std::int64_t end = -1;       ///< including open transactions; negative if the query failed
    TimeMark mark = {};          ///< replaces the partition's mark
    std::int64_t behind_ms = 0;  ///< the CommitMetadata::behind_ms that was compared with the retention
    bool is_replaced = false;    ///< the partition no longer contains the records that were read
    bool may_lack_tombstones = false;
  };

  Survey(Partitions partitions, std::int64_t now_ms) : partitions_(std::move(partitions)), started_ms_(now_ms) {}

  /// Blocks while it queries Kafka. [any]
  void run(const Inspector& inspector);

  /// Empty if `run` has not been called.
  [[nodiscard]] const std::map<PartitionId, Finding>& findings() const { return findings_; }
  /// The Unix time before the first query.
  [[nodiscard]] std::int64_t startedMs() const { return started_ms_; }

 private:
  void checkMarks(const Inspector& inspector);
  void checkTombstones(const Inspector& inspector);

  Partitions partitions_;
  std::int64_t started_ms_;
  std::map<PartitionId, Finding> findings_;
};

}  // namespace sse::kafka
