#pragma once

#include <cstdint>
#include <librdkafka/rdkafka.h>
#include <optional>
#include <string>

#include "input/kafka/partition.h"
#include "sse/result.h"

namespace sse::kafka {

/// Queries the state of topics through a librdkafka client, which must outlive it. Each method blocks for up to two
/// seconds. [any]
class Inspector {
 public:
  explicit Inspector(rd_kafka_t* client) : client_(client) {}

  /// Returns each partition's first offset with the given timestamp or a later one, or -1 if there is none. A timestamp
  /// can also be RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END. Partitions whose query failed are left out.
  [[nodiscard]] Positions offsetsAt(const Positions& times) const;
  /// Returns 0 if the topic does not exist.
  [[nodiscard]] Result<std::int32_t> partitionCount(const std::string& topic) const;
  /// Returns the topic's `delete.retention.ms`, or nothing if the topic is not compacted. If Kafka rejects the query,
  /// as it does without the DescribeConfigs permission, it returns Kafka's default. It fails if Kafka does not respond.
  [[nodiscard]] Result<std::optional<std::int64_t>> tombstoneRetentionMs(const std::string& topic) const;

 private:
  static constexpr int kTimeoutMs = 2000;

  rd_kafka_t* client_;
};

}  // namespace sse::kafka
