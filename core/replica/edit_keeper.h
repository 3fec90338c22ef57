#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "publish/appender.h"
#include "replica/log_pages.h"

namespace sse::replica {

/// Rewrites the state of channels that consist of Edits when the event log evicts their last Edit. Without this, a
/// newly started node would not know about a channel that the other nodes still serve. Owned by Replica, and used on
/// the control thread.
///
/// For example, a Durable Stream was last changed at event 40 and must be kept for a day. After an hour the log is full
/// and evicts everything up to event 900. Each node notices this, within a second if the log is busy, and appends an
/// Edit that repeats the stream's state. The first of these Edits is accepted.
///
/// The log stores only the first of several competing Edits. If the nodes reject that one, the log still treats a valid
/// competitor as a duplicate. So if a channel is unchanged after a conflict although the node has caught up, the next
/// attempt bypasses the log's duplicate detection (see publish::entryOfEdit).
class EditKeeper {
 public:
  static constexpr std::size_t kMaxChannels = 256;  ///< maximum number of channels rewritten after one check

  /// `appender` must be the control thread's Appender.
  EditKeeper(publish::Appender& appender, LogPages& pages) : appender_(appender), pages_(pages) {}

  /// Checks for evicted channels when a check is due. Call it several times per second.
  void tick();

 private:
  void repeatDropped(std::uint64_t log_begins);
  void finishRound();

  publish::Appender& appender_;
  LogPages& pages_;
  std::size_t in_flight_ = 0;  ///< operations in flight: a query to the log, or the Edits
  /// For each channel whose last rewrite lost a conflict, the event number of its newest Edit before that attempt.
  std::map<std::string, std::uint64_t> conflicts_;
  Clock::time_point asked_at_;
  Clock::time_point busy_until_;
  std::uint64_t last_head_ = 0;
};

}  // namespace sse::replica
