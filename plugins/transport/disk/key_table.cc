#include "transport/disk/key_table.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace sse::disk {

void KeyTable::add(std::uint32_t hash, std::uint64_t number) {
  if (number > UINT32_MAX) dropUpTo(number - UINT32_MAX);
  newest_ = number;
  nodes_.push_back({hash, static_cast<std::uint32_t>(number)});
  link(nodes_.back(), nodes_.size() - 1);
  rehashIfNeeded();
}

void KeyTable::link(Node& node, std::size_t index) {
  node.previous = std::exchange(buckets_[node.hash & (buckets_.size() - 1)], static_cast<Link>(dropped_ + index + 1));
}

void KeyTable::dropUpTo(std::uint64_t number) {
  for (; !nodes_.empty() && numberOf(nodes_.front()) <= number; ++dropped_) nodes_.pop_front();
  rehashIfNeeded();
}

void KeyTable::dropAfter(std::uint64_t number) {
  for (; !nodes_.empty() && numberOf(nodes_.back()) > number; nodes_.pop_back())
    buckets_[nodes_.back().hash & (buckets_.size() - 1)] = nodes_.back().previous;
}

std::size_t KeyTable::shrinkTo(std::size_t count) {
  const auto surplus = nodes_.size() - std::min(nodes_.size(), count);
  if (surplus > 0) dropUpTo(numberOf(nodes_[surplus - 1]));
  return surplus;
}

/// A rehash also renumbers the links, long before they could overflow.
void KeyTable::rehashIfNeeded() {
  const auto wanted = std::max(kMinBuckets, std::bit_ceil(nodes_.size()));
  if (wanted <= 2 * buckets_.size() && 8 * wanted > buckets_.size() && dropped_ < UINT32_MAX / 2) return;
  buckets_ = std::vector<Link>(wanted);
  dropped_ = 0;
  std::size_t index = 0;
  for (auto& node : nodes_) link(node, index++);
}

}  // namespace sse::disk
