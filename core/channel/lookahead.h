#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "channel/entry.h"
#include "channel/policies.h"
#include "channel/store.h"

namespace sse::channel {

/// Prefetches the memory that upcoming appends and evictions will touch. With many channels or a long history, each of
/// those follows a chain of pointers that miss the CPU cache. This class follows the chains of many entries one level
/// at a time, so that the cache misses overlap. It does not modify the journal. Owned by Retention, and used under the
/// journal's lock.
class Lookahead {
 public:
  /// Number of entries that are prefetched together. The data for more would not fit in the L1 cache.
  static constexpr std::size_t kMost = 32;

  Lookahead(const Store& store, const Policies& policies) : store_(store), policies_(policies) {}

  /// Call this before appending `entries`, of which there may be at most kMost.
  void beforeAppend(std::span<const Entry* const> entries) const;
  /// Call this before evicting `entry` as the journal's oldest entry. It also prefetches for the entries that follow.
  void beforeDrop(const Entry& entry);

 private:
  [[nodiscard]] bool pays() const;
  void fetchOldest(std::span<const StoredLog* const> logs) const;

  const Store& store_;
  const Policies& policies_;
  std::uint64_t fetched_ = 0;  ///< position of the newest entry that `beforeDrop` has looked at
};

}  // namespace sse::channel
