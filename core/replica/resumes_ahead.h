#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "channel/journal.h"
#include "replica/log_pages.h"
#include "sse/bus.h"
#include "sse/log_status.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::replica {

/// Handles clients that resume from a position of the event log that this node has not read yet. While the log is
/// unavailable, such a position cannot be checked, so it is accepted. If the log turns out to have lost that position,
/// the client's stream is already open, and the only way to notify it is to append a gap for all streams. Owned by
/// OrderedLog. [control], except for `check`.
class ResumesAhead {
 public:
  ResumesAhead(channel::Journal& journal, LogPages& pages, Bus& bus, const Loop& control, Metrics& metrics);

  /// Calls `done` with whether a client may resume from `position`, and if so, remembers the position. [any]
  void check(std::uint64_t position, std::function<void(bool reaches)> done, channel::Requester requester);
  /// Call this before the journal follows a new log. Advances the journal to the highest position from which a client
  /// has resumed. A stream that stayed ahead of the journal would miss the new log's initial gap and first events.
  void leaveLog();
  /// Returns how many of the log's next `events` the journal must take before `appendGap` is called. Returns nothing if
  /// no gap is due among these events or right after them.
  [[nodiscard]] std::optional<std::size_t> eventsBeforeGap(std::span<const EventView> events) const;
  /// Appends the gap that `eventsBeforeGap` has announced.
  void appendGap();

 private:
  void remember(std::uint64_t position);
  void onSkipped(const LogRangesSkipped& message);

  channel::Journal& journal_;
  LogPages& pages_;
  const Loop& control_;
  Counter& untracked_;
  Counter& implausible_;
  std::set<std::uint64_t> positions_;    ///< positions ahead of the journal from which clients have resumed
  std::uint64_t highest_untracked_ = 0;  ///< the highest such position that did not fit into the set
  /// Gaps that cannot be appended until the journal has the events before them. The key is the number of the last such
  /// event.
  std::map<std::uint64_t, Identity> waiting_gaps_;
  const Registration on_skipped_;
};

}  // namespace sse::replica
