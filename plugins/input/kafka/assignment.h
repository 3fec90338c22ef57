#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "input/kafka/consumer.h"
#include "input/kafka/partition.h"
#include "sse/result.h"

namespace sse::kafka {

/// The partitions that the group has assigned to this node, and what Kafka has stored about them. A plain value. [any]
struct Assignment {
  struct Table {
    std::int32_t partition_count = 0;
    bool is_new = false;      ///< the group has no offset in any partition of the topic
    bool had_values = false;  ///< the table had values before the last call of `query`
  };

  /// Fills in `commits`, `starts`, `initial_offsets` and the entries of `tables`. Blocks while it queries Kafka.
  Result<void> query(const Consumer& consumer);

  std::vector<PartitionId> partitions;
  std::map<std::string, Table> tables;  ///< the assigned topics that are live tables
  Consumer::Commits commits;            ///< also for the tables' partitions that other nodes own
  Positions starts;                     ///< the start offsets of the assigned partitions of new tables
  bool starts_at_earliest = true;
  Positions initial_offsets;  ///< where `kafka.start` points in each partition; missing if Kafka did not respond
};

}  // namespace sse::kafka
