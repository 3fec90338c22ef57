#pragma once

#include <cstddef>
#include <librdkafka/rdkafka.h>
#include <memory>
#include <span>

#include "input/kafka/partition.h"

namespace sse::kafka {

/// librdkafka's list of partitions, each with an offset.
using List = std::unique_ptr<rd_kafka_topic_partition_list_t, void (*)(rd_kafka_topic_partition_list_t*)>;

inline List newList() { return {rd_kafka_topic_partition_list_new(0), rd_kafka_topic_partition_list_destroy}; }

inline rd_kafka_topic_partition_t& addTo(const List& list, const PartitionId& id) {
  return *rd_kafka_topic_partition_list_add(list.get(), id.topic.c_str(), id.number);
}

inline std::span<const rd_kafka_topic_partition_t> entriesOf(const rd_kafka_topic_partition_list_t& list) {
  return {list.elems, static_cast<std::size_t>(list.cnt)};
}

}  // namespace sse::kafka
