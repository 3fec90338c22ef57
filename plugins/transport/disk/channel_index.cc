#include "transport/disk/channel_index.h"

namespace sse::disk {

log_index::Plan ChannelIndex::plan(std::span<const std::string> channels, log_index::Query query) {
  const bool forward = query.direction == log_index::Direction::Forward;
  auto& range = query.range;
  query.hashes = {hasher_.channel({})};
  const std::lock_guard lock(mutex_);
  for (const auto& channel : channels) {
    const auto deleted = deleted_upto_.find(channel);
    const auto upto = deleted == deleted_upto_.end() ? 0 : deleted->second;
    // The plan stays on one side of the deletion.
    if (upto > range.after && upto < range.upto) (forward ? range.upto : range.after) = upto;
    if (upto < range.upto) query.hashes.push_back(hasher_.channel(channel));
  }
  return index_.plan(query);
}

void ChannelIndex::skipDeleted(const std::string& channel, std::uint64_t number) {
  const std::lock_guard lock(mutex_);
  deleted_upto_[channel] = number - 1;
}

void ChannelIndex::trim(std::uint64_t lost) {
  const std::lock_guard lock(mutex_);
  index_.trim(lost);
  std::erase_if(deleted_upto_, [lost](const auto& each) { return each.second <= lost; });
}

}  // namespace sse::disk
