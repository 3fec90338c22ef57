#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace sse::disk {

/// Maps hashes of idempotency keys to event numbers, in about 16 bytes per key. Keys are added in the order of their
/// numbers and removed from either end. Not thread-safe.
class KeyTable {
 public:
  /// `number` is greater than all numbers in the table.
  void add(std::uint32_t hash, std::uint64_t number);
  /// Calls `each` with the numbers that were added with `hash`, newest first, until it returns true.
  template <typename Each>
  void find(std::uint32_t hash, Each each) const {
    for (auto index = indexOf(bucket(hash)); index < nodes_.size(); index = indexOf(nodes_[index].previous)) {
      if (nodes_[index].hash == hash && each(numberOf(nodes_[index]))) return;
    }
  }

  void dropUpTo(std::uint64_t number);
  void dropAfter(std::uint64_t number);
  /// Removes the oldest keys until at most `count` remain. Returns how many it removed.
  std::size_t shrinkTo(std::size_t count);

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] std::size_t memoryUsage() const {
    return nodes_.size() * sizeof(Node) + buckets_.size() * sizeof(Link);
  }

 private:
  /// Refers to a node. Nodes are numbered from 1, and renumbered by each rehash. The link 0 and links to removed nodes
  /// end a bucket's chain.
  using Link = std::uint32_t;
  struct Node {
    std::uint32_t hash = 0;
    std::uint32_t number = 0;  ///< the low 32 bits of the event number, which is within 2^32 of `newest_`
    Link previous = 0;         ///< the previous node in the same bucket
  };
  static constexpr std::size_t kMinBuckets = 256;

  [[nodiscard]] Link bucket(std::uint32_t hash) const { return buckets_[hash & (buckets_.size() - 1)]; }
  [[nodiscard]] std::size_t indexOf(Link link) const { return link > dropped_ ? link - dropped_ - 1 : SIZE_MAX; }
  [[nodiscard]] std::uint64_t numberOf(const Node& node) const {
    return newest_ - static_cast<std::uint32_t>(newest_ - node.number);
  }
  void link(Node& node, std::size_t index);
  void rehashIfNeeded();

  std::deque<Node> nodes_;
  std::vector<Link> buckets_ = std::vector<Link>(kMinBuckets);  ///< the size is a power of two
  std::size_t dropped_ = 0;                                     ///< nodes removed from the front since the last rehash
  std::uint64_t newest_ = 0;
};

}  // namespace sse::disk
