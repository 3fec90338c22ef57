#include "archive/inventory.h"

#include <algorithm>

namespace sse::archive {

void Inventory::add(const Record& record) {
  ++number_;
  switch (record.type) {
    case Record::Type::Event: return addEvent(record);
    case Record::Type::Value: ++counts_.values; return;
    case Record::Type::Deletion: channels_[record.channels.front()] = {.cancelled_upto = number_}; return;
    case Record::Type::RunEnd: return endRun(channels_[record.channels.front()], record);
    case Record::Type::RunChunk: {
      auto& channel = channels_[record.channels.front()];
      if (record.isVerification()) {
        if (channel.start != 0) channel.start = number_;
        return;
      }
      ++counts_.events;
      channel.is_open = true;
      channel.last_chunk = number_;
      return;
    }
    case Record::Type::RunStart: {
      auto& channel = channels_[record.channels.front()];
      // If a run is still open when the next one starts, its end was lost.
      if (channel.is_open) ++counts_.incomplete_runs;
      channel = {channel.is_open ? number_ - 1 : channel.cancelled_upto, true, number_, record.ttl_ms};
      return;
    }
    case Record::Type::Gap:
      if (record.channels.empty()) {
        last_gap_ = number_;
      } else if (const auto found = channels_.find(record.channels.front()); found != channels_.end()) {
        found->second.start = 0;
      }
      return;
  }
}

void Inventory::addEvent(const Record& event) {
  ++counts_.events;
  for (const auto& name : event.channels) {
    const auto found = channels_.find(name);
    if (found == channels_.end() || found->second.end == 0) continue;
    found->second = {.cancelled_upto = found->second.end};
    --counts_.finished_runs;
    ++counts_.expired_runs;
  }
}

void Inventory::endRun(Channel& channel, const Record& end) {
  const bool is_complete = channel.start > last_gap_;
  const bool has_expired = channel.ttl_ms != 0 && end.ended_ms != 0 && end.ended_ms + channel.ttl_ms <= now_ms_;
  auto& count = is_complete ? counts_.finished_runs : counts_.incomplete_runs;
  ++(has_expired ? counts_.expired_runs : count);
  if (is_complete && !has_expired) {
    channel = {.cancelled_upto = channel.cancelled_upto, .end = number_};
  } else {
    channel = {.cancelled_upto = number_};
  }
}

std::vector<std::string> Inventory::openRuns() const {
  std::vector<std::string> names;
  for (const auto& [name, channel] : channels_) {
    if (channel.is_open) names.push_back(name);
  }
  std::ranges::sort(names);
  return names;
}

bool Inventory::mayHaveEndedInGap(const std::string& channel) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end() || !found->second.is_open) return false;
  return std::max(found->second.start, found->second.last_chunk) < last_gap_;
}

bool Inventory::isCancelled(std::uint64_t number, const std::string& channel) const {
  const auto found = channels_.find(channel);
  return found != channels_.end() && (found->second.is_open || number <= found->second.cancelled_upto);
}

bool Inventory::hasFinishedRun(const std::string& channel) const {
  const auto found = channels_.find(channel);
  return found != channels_.end() && found->second.end != 0;
}

}  // namespace sse::archive
