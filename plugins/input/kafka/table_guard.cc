#include "input/kafka/table_guard.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace sse::kafka {

bool TableGuard::feedsValues(const std::string& topic) const {
  return values_ != nullptr && config_.starts_at_earliest && values_->covers(config_.channel.example(topic, "0"));
}

bool TableGuard::isTable(const std::string& topic) const {
  using Field = ChannelTemplate::Field;
  return feedsValues(topic) && (config_.channel.uses(Field::Key) || config_.channel.uses(Field::Header));
}

bool TableGuard::findValues(Assignment& assignment) const {
  // If several topics share their channels, existing values can belong to any of them.
  const bool has_one_topic = config_.topics.size() == 1 && !config_.topics.front().starts_with('^');
  if (!has_one_topic && !config_.channel.uses(ChannelTemplate::Field::Topic)) return false;
  bool has_changed = false;
  for (auto& [topic, table] : assignment.tables) {
    if (table.is_new && !table.had_values && hasValues(topic)) table.had_values = has_changed = true;
  }
  return has_changed;
}

bool TableGuard::hasValues(const std::string& topic) const {
  const auto pattern = config_.channel.example(topic, "*");
  const auto prefix = pattern.substr(0, pattern.find('*'));
  const auto suffix = pattern.substr(pattern.rfind('*') + 1);
  const auto removal = std::string("event: ").append(kRemovalEvent).append("\n");
  const auto is_row = [&](const EventView& value) {
    return value.kind == EventKind::Channel && !value.body.starts_with(removal) && value.channel.starts_with(prefix) &&
           value.channel.ends_with(suffix) &&
           std::ranges::count(value.channel, '/') == std::ranges::count(pattern, '/');
  };
  for (ValuePage page{.more = true}; page.more;) {
    page = values_->read({.after = page.next});
    if (std::ranges::any_of(page.batch.events, is_row)) return true;
  }
  return false;
}

void TableGuard::assigned(const Assignment& assignment, std::int64_t now_ms) {
  for (auto& [id, partition] : partitions_) {
    partition.is_table = assignment.tables.contains(id.topic);
    if (!partition.is_table) continue;
    const auto& table = assignment.tables.at(id.topic);
    auto& metadata = partition.metadata;
    const bool starts_over = partition.next == RD_KAFKA_OFFSET_BEGINNING;
    if (starts_over) {
      // With its own idempotency keys, a new group can publish records that the previous group has just published.
      metadata = {.partition_count = metadata.partition_count,
                  .has_moved_keys = metadata.has_moved_keys,
                  .has_group_keys = metadata.has_group_keys || assignment.commits.at(id).offset < 0};
    }
    partition.is_loading = starts_over || partition.next == 0;
    if (partition.is_loading) {
      auto& load = loads_[id.topic];
      load.is_complete = ++load.remaining == table.partition_count;
    }
    const bool has_grown = metadata.partition_count > 0 && metadata.partition_count < table.partition_count &&
                           assignment.commits.at(id).offset > 0;
    if (has_grown || (starts_over && metadata.has_moved_keys)) suspect(partition, TableFault::MovedKeys);
    if (table.is_new && table.had_values) suspect(partition, TableFault::LeftoverValues);
    metadata.partition_count = table.partition_count;
    if (metadata.synced_ms == 0) metadata.synced_ms = now_ms;
    if (metadata.has_group_keys) partition.key_prefix = config_.group + ' ';
    // The first commit, which precedes the first publish, shows other nodes that the table's values are not leftovers.
    if (assignment.starts.contains(id)) partition.safe = assignment.starts.at(id);
  }
}

void TableGuard::released() {
  loads_.clear();
  loaded_.clear();
}

bool TableGuard::admit(const PartitionId& id, std::string_view key, const Record& record) {
  Partition& partition = *record.partition;
  const auto running = loads_.find(id.topic);
  if (running == loads_.end() || key.empty() || partition.metadata.partition_count == 1) return true;
  Load& load = running->second;
  const auto& channel = record.event.channels.front();
  if (values_ != nullptr && !values_->covers(channel)) return true;  // no later event replaces an ordinary event
  if (loadingKeys() >= kMaxLoadingKeys && !load.newest.contains(channel)) {
    load.is_complete = false;
    return true;
  }
  const NewestRecord current{std::hash<std::string_view>()(key), record.timestamp_ms, id.number};
  auto& newest = load.newest.try_emplace(channel, current).first->second;
  if (newest.partition != current.partition && newest.key_hash == current.key_hash) {
    suspect(partition, TableFault::MovedKeys);
    if (current.timestamp_ms == newest.timestamp_ms) load.is_complete = false;  // their order is unknown
    if (partition.is_loading && current.timestamp_ms < newest.timestamp_ms) {
      ++load.outdated;
      return false;
    }
  }
  newest = current;
  return true;
}

void TableGuard::reachedEnd(const PartitionId& id, Partition& partition) {
  if (!std::exchange(partition.is_loading, false)) return;
  Load& load = loads_.at(id.topic);
  if (--load.remaining > 0) return;
  for (auto& [other_id, other] : partitions_) {
    auto& fault = other.metadata.fault;
    if (load.is_complete && other_id.topic == id.topic && fault == TableFault::MovedKeys) fault = TableFault::None;
  }
  loaded_[id.topic] = load.outdated;
  loads_.erase(id.topic);
}

void TableGuard::foundHole(Partition& partition, std::int64_t now_ms) const {
  // Only surveys advance `synced_ms`, so even a reader without lag appears to be slightly behind.
  const auto behind_ms = now_ms - partition.metadata.synced_ms;
  if (!partition.is_table || Duration(behind_ms) <= 2 * config_.session_timeout) return;
  partition.metadata.behind_ms = std::max(partition.metadata.behind_ms, behind_ms);
}

void TableGuard::surveyed(const PartitionId& id, const Survey::Finding& finding, std::int64_t started_ms) {
  Partition& partition = partitions_.at(id);
  if (!partition.is_table) return;
  if (finding.may_lack_tombstones) suspect(partition, TableFault::ExpiredTombstones);
  if (partition.metadata.behind_ms == finding.behind_ms) partition.metadata.behind_ms = 0;
  if (partition.target && partition.safe >= partition.target->end) {
    partition.metadata.synced_ms = partition.target->time_ms;
    partition.target.reset();
    reachedEnd(id, partition);  // a busy partition may never report its end
  }
  if (!partition.target && finding.end >= 0) partition.target = {finding.end, started_ms};
}

void TableGuard::suspect(Partition& partition, TableFault fault) {
  if (!partition.is_table) return;
  auto& metadata = partition.metadata;
  if (fault == TableFault::MovedKeys) metadata.has_moved_keys = true;
  // A load can resolve MovedKeys, so that fault must not hide another one.
  if (metadata.fault == TableFault::None || metadata.fault == TableFault::MovedKeys) metadata.fault = fault;
}

std::map<PartitionId, TableFault> TableGuard::faults() const {
  std::map<PartitionId, TableFault> found;
  for (const auto& [id, partition] : partitions_) {
    const auto fault = partition.metadata.fault;
    const auto load = loads_.find(id.topic);
    const bool is_resolving = fault == TableFault::MovedKeys && load != loads_.end() && load->second.is_complete;
    if (fault != TableFault::None && !is_resolving) found[id] = fault;
  }
  return found;
}

std::size_t TableGuard::loadingKeys() const {
  std::size_t count = 0;
  for (const auto& [topic, load] : loads_) count += load.newest.size();
  return count;
}

}  // namespace sse::kafka
