#pragma once

#include <cstdint>
#include <mutex>
#include <span>

#include "shared/log_index/log_index.h"

namespace sse::disk {

/// A channel in a query. The index keeps listing the events of a deleted channel, so queries skip those by number.
struct QueriedChannel {
  log_index::Hash hash = 0;
  std::uint64_t deleted_upto = 0;  ///< the channel has no events up to this number
};

/// The in-memory part of the index that finds a channel's events in the database (see log_index/log_index.h). It
/// describes only what is committed. An EventFile updates it, and shares it with its EventReader. [any]
class ChannelIndex {
 public:
  ChannelIndex(const log_index::Hasher& hasher, std::uint64_t span) : hasher_(hasher), index_(hasher, span, 0) {}

  /// Calls `use` with the LogIndex, under the lock.
  template <typename Use>
  auto locked(Use use) {
    const std::lock_guard lock(mutex_);
    return use(index_);
  }

  /// Returns what must be read to find the next events of `channels` and the next broadcasts. Ignores `query.hashes`.
  [[nodiscard]] log_index::Plan plan(std::span<const QueriedChannel> channels, log_index::Query query);

  /// Forgets the events up to `number`. Their removal must be committed.
  void trim(std::uint64_t number);

  [[nodiscard]] const log_index::Hasher& hasher() const { return hasher_; }

 private:
  const log_index::Hasher hasher_;
  std::mutex mutex_;
  log_index::LogIndex index_;
};

}  // namespace sse::disk
