#include "shared/log_index/block_builder.h"

#include <algorithm>
#include <bit>
#include <span>
#include <string_view>
#include <utility>

namespace sse::log_index {

bool isCounted(const EventView& event) {
  if (event.kind == EventKind::Several) return true;
  return (event.kind == EventKind::Channel || event.kind == EventKind::Broadcast) && !event.body.empty();
}

BlockBuilder::BlockBuilder(const Hasher& hasher, std::uint64_t span, std::uint64_t after)
    : hasher_(hasher), span_(span), range_{after, after}, buckets_(std::bit_ceil(std::min(span, kDefaultSpan))) {}

void BlockBuilder::add(const EventView& event, Location location) {
  if (location.number <= range_.upto) return;
  range_.upto = location.number;
  location.counted = isCounted(event);
  const bool for_all =
      event.kind == EventKind::Broadcast || event.kind == EventKind::Hole || event.kind > EventKind::Restricted;
  link(hasher_.channel(for_all ? std::string_view() : event.channel), location);
  if (!for_all) forEachName(event.more_channels, [&](std::string_view name) { link(hasher_.channel(name), location); });
}

void BlockBuilder::link(Hash hash, const Location& location) {
  auto& newest = buckets_[hash & (buckets_.size() - 1)];
  // Two channels of one event may have the same hash, and a list must not contain a number twice.
  for (auto at = newest; at > dropped_;) {
    const auto& node = nodes_[at - dropped_ - 1];
    if (node.entry.location.number != location.number) break;
    if (node.entry.hash == hash) return;
    at = node.previous;
  }
  nodes_.push_back({{hash, location}, newest});
  newest = dropped_ + nodes_.size();
}

void BlockBuilder::advance(std::uint64_t number) { range_.upto = std::max(range_.upto, number); }

void BlockBuilder::dropUpTo(std::uint64_t number) {
  for (; !nodes_.empty() && nodes_.front().entry.location.number <= number; ++dropped_) nodes_.pop_front();
  range_.after = std::max(range_.after, number);
  advance(number);
}

void BlockBuilder::limitMemory(std::size_t bytes) {
  constexpr std::size_t kMinEntries = 8192;  // each block has costs of its own
  max_entries_ = std::max(bytes / sizeof(Node), kMinEntries);
}

std::optional<std::uint64_t> BlockBuilder::completeUpTo() const {
  constexpr std::uint64_t kMaxEntriesPerNumber = 4;
  if (nodes_.empty()) return std::nullopt;
  auto upto = ((nodes_.front().entry.location.number - 1) / span_ + 1) * span_;
  if (const auto limit = std::min<std::uint64_t>(span_ * kMaxEntriesPerNumber, max_entries_); nodes_.size() >= limit)
    upto = std::min(upto, nodes_[limit - 1].entry.location.number);
  return upto <= range_.upto ? std::optional(upto) : std::nullopt;
}

Block BlockBuilder::encode(std::uint64_t upto) const {
  const Range range{range_.after, upto};
  std::vector<Entry> entries;
  entries.reserve(std::min<std::size_t>(nodes_.size(), span_));
  for (const auto& node : nodes_) {
    if (node.entry.location.number > upto) break;
    entries.push_back(node.entry);
  }
  return {range, encodeBlock(hasher_, range, std::move(entries))};
}

Range BlockBuilder::find(Hash hash, Range range, Direction direction, std::size_t limit,
                         std::vector<Location>& locations) const {
  std::vector<const Location*> newest_first;
  for (auto at = buckets_[hash & (buckets_.size() - 1)]; at > dropped_;) {
    const auto& [entry, previous] = nodes_[at - dropped_ - 1];
    if (entry.location.number <= range.after) break;
    if (entry.hash == hash && entry.location.number <= range.upto) newest_first.push_back(&entry.location);
    if (direction == Direction::Backward && newest_first.size() > limit) break;
    at = previous;
  }
  std::span found(newest_first);
  if (found.size() > limit && direction == Direction::Forward) {
    found = found.last(limit);
    range.upto = found.front()->number;
  } else if (found.size() > limit) {
    found = found.first(limit);
    range.after = found.back()->number - 1;
  }
  for (const auto* location : found) locations.push_back(*location);
  return range;
}

std::size_t BlockBuilder::memoryUsage() const {
  return nodes_.size() * sizeof(Node) + buckets_.size() * sizeof(std::uint64_t);
}

}  // namespace sse::log_index
