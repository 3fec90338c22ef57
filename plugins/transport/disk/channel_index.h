#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>

#include "shared/log_index/log_index.h"

namespace sse::disk {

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
  [[nodiscard]] log_index::Plan plan(std::span<const std::string> channels, log_index::Query query);

  /// Makes `plan` skip the events of `channel` before its deletion at `number`. Blocks keep listing erased events, and
  /// looking up each of them would be slow for a large channel. This is only an optimization.
  void skipDeleted(const std::string& channel, std::uint64_t number);
  /// Forgets the events up to `lost`.
  void trim(std::uint64_t lost);

  [[nodiscard]] const log_index::Hasher& hasher() const { return hasher_; }

 private:
  const log_index::Hasher hasher_;
  std::mutex mutex_;
  log_index::LogIndex index_;
  std::map<std::string, std::uint64_t, std::less<>> deleted_upto_;  ///< at most one entry per thousand stored events
};

}  // namespace sse::disk
