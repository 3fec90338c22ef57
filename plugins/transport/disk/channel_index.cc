#include "transport/disk/channel_index.h"

namespace sse::disk {

log_index::Plan ChannelIndex::plan(std::span<const QueriedChannel> channels, log_index::Query query) {
  const bool forward = query.direction == log_index::Direction::Forward;
  auto& range = query.range;
  query.hashes = {hasher_.channel({})};
  for (const auto& [hash, upto] : channels) {
    // If the channel was deleted within the range, shorten the range to the part before or after the deletion,
    // whichever is read first. The channel is searched only in the part after its deletion.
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
