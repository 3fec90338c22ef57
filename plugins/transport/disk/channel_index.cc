#include "transport/disk/channel_index.h"

namespace sse::disk {

log_index::Plan ChannelIndex::plan(std::span<const QueriedChannel> channels, log_index::Query query) {
  const bool forward = query.direction == log_index::Direction::Forward;
  auto& range = query.range;
  query.hashes = {hasher_.channel({})};
  for (const auto& [hash, upto] : channels) {
    // The plan stays on one side of the deletion.
    if (upto > range.after && upto < range.upto) (forward ? range.upto : range.after) = upto;
    if (upto < range.upto) query.hashes.push_back(hash);
  }
  const std::lock_guard lock(mutex_);
  return index_.plan(query);
}

void ChannelIndex::trim(std::uint64_t number) {
  const std::lock_guard lock(mutex_);
  index_.trim(number);
}

}  // namespace sse::disk
