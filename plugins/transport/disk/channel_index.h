#pragma once

#include <cstdint>
#include <mutex>
#include <span>

#include "shared/log_index/log_index.h"

namespace sse::disk {

/// A channel in a query. Blocks keep listing the events of a deleted channel, so a plan skips those by their numbers.
struct QueriedChannel {
  log_index::Hash hash = 0;
  std::uint64_t deleted_upto = 0;  ///< the channel has no events up to this number
};

/// The in-memory part of a database's index by channel. It describes only what is committed. An EventFile updates it,
/// and shares it with its EventReader. [any]
class ChannelIndex {
 public:
  ChannelIndex(const log_index::Hasher& hasher, std::uint64_t span) : hasher_(hasher), index_(hasher, span, 0) {}

  /// Calls `use` with the LogIndex, under the lock.
  template <typename Use>
  auto locked(Use use) {
    const std::lock_guard lock(mutex_);
    return use(index_);
  }

  /// Plans the next part of a query for `channels` and for the events to all channels. Ignores `query.hashes`.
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
