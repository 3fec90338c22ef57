#include "input/kafka/survey.h"

#include <algorithm>
#include <optional>
#include <string>

namespace sse::kafka {

void Survey::run(const Inspector& inspector) {
  Positions times;
  for (const auto& [id, partition] : partitions_) {
    times[id] = RD_KAFKA_OFFSET_END;
    findings_[id].mark = partition.metadata.mark;
  }
  const auto ends = inspector.offsetsAt(times);
  if (ends.empty()) return;  // the other queries would time out too
  for (const auto& [id, end] : ends) findings_[id].end = end;
  checkMarks(inspector);
  checkTombstones(inspector);
}

void Survey::checkMarks(const Inspector& inspector) {
  Positions proposed_times;
  Positions current_times;
  for (const auto& [id, partition] : partitions_) {
    if (!partition.is_fetching) continue;
    const auto& mark = partition.metadata.mark;
    if (partition.proposed_mark.offset > mark.offset) proposed_times[id] = partition.proposed_mark.time_ms;
    if (mark.offset > 0) current_times[id] = mark.time_ms;
  }
  // The current marks are verified last, so that a mark from a recreated topic cannot replace one from the old topic.
  const auto proposed = inspector.offsetsAt(proposed_times);
  const auto current = inspector.offsetsAt(current_times);
  for (const auto& [id, offset] : current) {
    findings_[id].is_replaced = offset >= 0 && offset < findings_[id].mark.offset;
  }
  for (const auto& [id, offset] : proposed) {
    if (current_times.contains(id) && !current.contains(id)) continue;
    auto mark = partitions_.at(id).proposed_mark;
    if (offset >= 0) mark.offset = std::min(mark.offset, offset);
    if (mark.offset > findings_[id].mark.offset) findings_[id].mark = mark;
  }
}

void Survey::checkTombstones(const Inspector& inspector) {
  std::map<std::string, std::optional<std::int64_t>> retentions;
  for (const auto& [id, partition] : partitions_) {
    const auto behind_ms = partition.metadata.behind_ms;
    if (behind_ms == 0) continue;
    if (!retentions.contains(id.topic)) {
      const auto retention = inspector.tombstoneRetentionMs(id.topic);
      if (!retention) return;  // the next survey tries again
      retentions[id.topic] = *retention;
    }
    const auto retention_ms = retentions[id.topic];
    findings_[id].behind_ms = behind_ms;
    findings_[id].may_lack_tombstones = retention_ms && behind_ms > *retention_ms;
  }
}

}  // namespace sse::kafka
