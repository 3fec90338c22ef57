#pragma once

#include <cstdint>
#include <map>

#include "channel/entry.h"

namespace sse::channel {

/// Remembers the IDs of the newest entries that channel deletions have removed, so that History::checkpointAt can still
/// reconstruct the positions before them. Owned by Retention, and used under the journal's lock.
class DeletedEntries {
 public:
  /// How many positions behind the journal's head a checkpoint can be reconstructed, and thus how many IDs are kept.
  static constexpr std::uint64_t kMaxBehind = 4096;

  /// Returns false, and records nothing, if no checkpoint before `entry` could be reconstructed anyway.
  bool add(const Entry& entry, std::uint64_t head) {
    if (entry.kind() == EventKind::Hole || head - entry.position() > kMaxBehind) return false;
    ids_.emplace(entry.position(), entry.identity());
    if (ids_.size() > kMaxBehind) ids_.erase(ids_.begin());
    return true;
  }
  /// Returns the position of the newest entry, or 0 if there is none.
  [[nodiscard]] std::uint64_t newest() const { return ids_.empty() ? 0 : ids_.rbegin()->first; }
  [[nodiscard]] const std::map<std::uint64_t, Identity>& byPosition() const { return ids_; }

 private:
  std::map<std::uint64_t, Identity> ids_;
};

}  // namespace sse::channel
