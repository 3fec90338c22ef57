#include "input/kafka/batch.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "sse/units.h"
#include "sse/values.h"

namespace sse::kafka {

void Batch::add(const Record& record) {
  if (size_ == entries_.size()) entries_.emplace_back();
  Entry& entry = entries_[size_++];
  entry.record = record;
  entry.id.clear();
  entry.is_done = false;
  // The timestamp distinguishes the records of a topic that was recreated, whose offsets start again at 0.
  entry.key = record.partition->key_prefix;
  entry.key += record.partition->name;
  for (const auto number : {record.offset, record.timestamp_ms}) {
    entry.key += '/';
    entry.key += std::to_string(number);
  }
}

void Batch::publish() {
  was_unavailable_ = false;
  for (Entry& entry : entries()) {
    if (entry.is_done) continue;
    ++pending_;
    auto done = [this, &entry, alive = alive_.watch()](const Result<std::string>& id) {
      if (alive.expired()) return;
      complete(entry, id);
      if (--pending_ == 0) finish();
    };
    host_.publish(entry.record.event, entry.key, std::move(done));
  }
}

void Batch::complete(Entry& entry, const Result<std::string>& id) {
  entry.is_done = id || id.error().code != Code::Unavailable;
  if (id) {
    entry.id = *id;
    if (!is_repairing_) monitor_.published();
  } else if (entry.is_done) {
    monitor_.rejected(*entry.record.partition, entry.record.offset, id.error().text);
  } else {
    was_unavailable_ = true;
    monitor_.paused(id.error().text);
  }
}

void Batch::finish() {
  if (!was_unavailable_) repairValues();
  if (std::ranges::all_of(entries(), &Entry::is_done)) clear();
  on_idle_();
}

void Batch::repairValues() {
  if (values_ == nullptr) return;
  // For each channel whose last record may have been stored before an older record: that last record, and the ID of the
  // event after which it must be published again.
  std::unordered_map<std::string_view, std::pair<Entry*, std::string>> overtaken;
  for (Entry& entry : entries()) {
    if (entry.id.empty()) continue;
    const auto& channel = entry.record.event.channels.front();
    auto& newest_id = entry.record.partition->newest_id;
    if (!newest_id.empty() && mayPrecede(entry.id, newest_id)) {
      if (values_->covers(channel)) overtaken[channel] = {&entry, newest_id};
    } else {
      newest_id = entry.id;
      overtaken.erase(channel);
    }
  }
  if (std::exchange(is_repairing_, true)) return;
  for (const auto& [channel, repair] : overtaken) {
    repair.first->key += " after " + repair.second;
    repair.first->is_done = false;
  }
}

/// An ID such as `12-0a1b2c3d` consists of a number and an epoch. IDs of different epochs cannot be compared. With the
/// relay, however, an `id` from another node's epoch means that the publish was a duplicate. The original event can be
/// of any age, so it may precede `other`.
bool Batch::mayPrecede(const std::string& id, const std::string& other) const {
  const auto epoch_of = [](std::string_view each) { return each.substr(each.find('-') + 1); };
  const auto number_of = [](std::string_view each) {
    return parseNumber<std::uint64_t>(each.substr(0, each.find('-')));
  };
  if (epoch_of(id) == epoch_of(other)) return number_of(id) < number_of(other);
  return !has_log_ && epoch_of(id) != text(host_.node().tag);
}

void Batch::clear() {
  constexpr std::size_t kKeptBytes = 4096;
  for (Entry& entry : entries()) {
    const auto& event = entry.record.event;
    const auto bytes = event.data.capacity() + event.event.capacity() + event.channels.front().capacity();
    if (bytes > kKeptBytes) std::exchange(entry, Entry());
  }
  size_ = 0;
  was_unavailable_ = false;
  is_repairing_ = false;
  monitor_.resumed();
}

std::int64_t Batch::oldestTimestamp(std::int64_t now_ms) const {
  for (const auto& entry : std::span(entries_).first(size_)) {
    if (entry.record.timestamp_ms >= 0) now_ms = std::min(now_ms, entry.record.timestamp_ms);
  }
  return now_ms;
}

}  // namespace sse::kafka
