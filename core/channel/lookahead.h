#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "channel/entry.h"
#include "channel/policies.h"
#include "channel/store.h"

namespace sse::channel {

/// Has the processor fetch the memory that the next appends and drops will touch. With many channels or a long history,
/// each of them follows several pointers that miss the cache, one after the other. Here one step is taken for many
/// entries before the next step, so that their waits overlap. It changes nothing. Owned by Retention, under the
/// journal's lock.
class Lookahead {
 public:
  /// Entries that are looked at together. What more would fetch does not fit into the nearest cache.
  static constexpr std::size_t kMost = 32;

  Lookahead(const Store& store, const Policies& policies) : store_(store), policies_(policies) {}

  /// At most kMost entries are about to be appended.
  void beforeAppend(std::span<const Entry* const> entries) const;
  /// `entry` is about to be dropped because no other is older, and so may those behind it.
  void beforeDrop(const Entry& entry);

 private:
  [[nodiscard]] bool pays() const;
  void fetchOldest(std::span<const StoredLog* const> logs) const;

  const Store& store_;
  const Policies& policies_;
  std::uint64_t fetched_ = 0;  ///< position of the newest entry that `beforeDrop` has looked at
};

}  // namespace sse::channel
