#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "channel/entry.h"
#include "sse/channel_protocol.h"

namespace sse::api {

/// Selects the events of a Reading from journal entries. A Reading is a protocol plugin's request for one or more
/// *stretches*, each a range of event numbers in one channel (see sse/channel_protocol.h). Owned by the Reading's
/// stream. It does no I/O.
///
/// It detects losses exactly, because each event records the number of its channel's previous event. For example, a
/// reader has event 7, and the event log has evicted all events up to 900. If the next event is 950 and its predecessor
/// is 7, nothing is lost.
class EventSelector {
 public:
  explicit EventSelector(std::vector<Reading::Stretch> stretches) : stretches_(std::move(stretches)) {}

  /// Processes the next entries. `current` is true if no more entries are available now. `log_loss` is the
  /// number at which the event log last reported a possible loss, or 0.
  void take(std::span<const channel::EntryRef> entries, bool current, std::uint64_t log_loss);

  /// Returns the highest event number that has been selected or that the Reading expects.
  [[nodiscard]] std::uint64_t highestKnown() const;
  /// Returns true if no more events will be selected.
  [[nodiscard]] bool isOver() const { return found.ended || found.lost || found.gone; }

  Found found;            ///< the result so far; the caller may remove events from it
  std::size_t bytes = 0;  ///< total size of the events selected so far, plus one byte per event

 private:
  void take(const channel::Entry& entry, std::uint64_t log_loss);
  /// Whether one of the first `count` stretches has not been read to its last event.
  [[nodiscard]] bool lacks(std::size_t count) const;

  std::vector<Reading::Stretch> stretches_;  ///< each `after` advances as events are selected
};

}  // namespace sse::api
