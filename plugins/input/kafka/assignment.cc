#include "input/kafka/assignment.h"

#include <set>
#include <utility>

namespace sse::kafka {

Result<void> Assignment::query(const Consumer& consumer) {
  std::set<PartitionId> wanted(partitions.begin(), partitions.end());
  for (auto& [topic, table] : tables) {
    const auto count = consumer.inspector().partitionCount(topic);
    if (!count) return count.error();
    table.partition_count = *count;
    table.is_new = *count > 0;
    for (std::int32_t number = 0; number < table.partition_count; ++number) wanted.insert({topic, number});
  }
  auto found = consumer.queryCommits({wanted.begin(), wanted.end()});
  if (!found) return found.error();
  commits = std::move(*found);
  for (const auto& [id, commit] : commits) {
    if (commit.offset >= 0 && tables.contains(id.topic)) tables[id.topic].is_new = false;
  }
  Positions times;
  for (const auto& id : partitions) times[id] = starts_at_earliest ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
  // Only the consumer's own query respects its isolation level, which determines the end.
  initial_offsets = starts_at_earliest ? consumer.inspector().offsetsAt(times) : consumer.queryOffsets(times);
  starts.clear();
  for (const auto& [id, offset] : initial_offsets) {
    if (tables.contains(id.topic) && tables[id.topic].is_new) starts[id] = offset;
  }
  return {};
}

}  // namespace sse::kafka
