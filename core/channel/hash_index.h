#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace sse::channel {

/// A hash table of non-owning pointers, keyed by a hash that the caller computes. Hashes and pointers share one array,
/// so a lookup in a large index costs one CPU cache miss, which `prefetch` can hide. Items may have equal hashes, but
/// each adds a probe for the others. The table never shrinks and has no lock.
///
/// It uses linear probing: an item is stored in the slot that its hash selects, its *home*, or in the next free slot.
template <typename Item>
class HashIndex {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  /// Returns the number of slots. Items keep their homes as long as this number stays the same.
  [[nodiscard]] std::size_t homes() const { return slots_.size(); }

  void prefetch(std::uint64_t hash) const { __builtin_prefetch(&slots_[wrapped(hash)]); }

  /// Returns an item with this hash that satisfies the predicate `wanted`, or null.
  template <typename Wanted>
  [[nodiscard]] Item* find(std::uint64_t hash, const Wanted& wanted) const {
    for (auto i = wrapped(hash); slots_[i].item != nullptr; i = wrapped(i + 1)) {
      if (slots_[i].hash == hash && wanted(*slots_[i].item)) return slots_[i].item;
    }
    return nullptr;
  }
  /// Returns any item with this hash, or null, without reading the memory of any item.
  [[nodiscard]] Item* find(std::uint64_t hash) const {
    return find(hash, [](const Item&) { return true; });
  }

  void add(std::uint64_t hash, Item& item) {
    if (++size_ > slots_.size() / 4 * 3) {
      for (const Slot& slot : std::exchange(slots_, std::vector<Slot>(slots_.size() * 2))) {
        if (slot.item != nullptr) place(slot);
      }
    }
    place({hash, &item});
  }

  /// Returns false if the item is not stored under this hash.
  bool remove(std::uint64_t hash, const Item& item) {
    auto hole = wrapped(hash);
    for (; slots_[hole].item != &item || slots_[hole].hash != hash; hole = wrapped(hole + 1)) {
      if (slots_[hole].item == nullptr) return false;
    }
    // Move later items back into the hole. A search ends at a free slot, so no free slot may remain between an item and
    // its home.
    for (auto i = wrapped(hole + 1); slots_[i].item != nullptr; i = wrapped(i + 1)) {
      if (wrapped(i - slots_[i].hash) >= wrapped(i - hole)) slots_[std::exchange(hole, i)] = slots_[i];
    }
    slots_[hole] = {};
    --size_;
    return true;
  }

  /// Calls `visit` for each item whose home is in [begin, end). It must not change the index.
  template <typename Visitor>
  void each(std::size_t begin, std::size_t end, const Visitor& visit) const {
    for (auto i = begin; i < end || slots_[wrapped(i)].item != nullptr; ++i) {
      const Slot& slot = slots_[wrapped(i)];
      const std::size_t home = i - wrapped(i - slot.hash);
      if (slot.item != nullptr && home >= begin && home < end) visit(*slot.item);
    }
  }
  template <typename Visitor>
  void each(const Visitor& visit) const {
    each(0, homes(), visit);
  }

  /// The state of an incremental iteration over all items. The index may change between its steps.
  struct Walk {
    std::size_t next = 0;
    std::size_t homes = 0;
    bool over = false;
  };
  /// Calls `visit` for the items of the next `count` homes, and returns true if the walk is complete. The walk restarts
  /// if the index has grown.
  template <typename Visitor>
  bool advance(Walk& walk, std::size_t count, const Visitor& visit) const {
    if (walk.over) return true;
    if (walk.homes != homes()) walk = {0, homes()};
    const std::size_t end = std::min(walk.next + count, homes());
    each(std::exchange(walk.next, end), end, visit);
    walk.over = end == homes();
    return walk.over;
  }

 private:
  struct Slot {
    std::uint64_t hash = 0;
    Item* item = nullptr;  ///< null if the slot is free
  };

  [[nodiscard]] std::size_t wrapped(std::uint64_t number) const { return number & (slots_.size() - 1); }

  void place(const Slot& slot) {
    auto i = wrapped(slot.hash);
    while (slots_[i].item != nullptr) i = wrapped(i + 1);
    slots_[i] = slot;
  }

  std::vector<Slot> slots_ = std::vector<Slot>(16);  ///< the size is a power of two; at least a quarter are free
  std::size_t size_ = 0;
};

}  // namespace sse::channel
