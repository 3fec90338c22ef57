#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sse/event.h"

/// Messages with which a persistent transport (Guarantees::log) reports the condition of its storage.
namespace sse {

/// The event log has stopped or resumed accepting events. The node considers the log available from the first
/// LogChanged::State::Current until this message says otherwise. Published by: transports with a log, on each change.
/// For: replica, which sets `sse_log_up` and does not wait long for an unavailable log when the node stops.
struct LogAvailabilityChanged {
  static constexpr std::string_view kTopic = "transport.log_availability/1";
  bool available = false;
};

/// The event log has a newer format than this version supports, or is readable again. The node cannot deliver further
/// events meanwhile, so it ends its streams and rejects new ones, and clients move to other nodes. The transport also
/// reports that it is not ready. Published by: transports with a log, on each change. For: kernel.
struct LogCompatibilityChanged {
  static constexpr std::string_view kTopic = "transport.log_compatibility/1";
  bool compatible = false;
};

/// The age and size limits of the event log have evicted the events up to `upto`, whose number may be 0. Published by:
/// transports with a log, optionally. For: nobody. The node ignores it, because it detects evicted runs by reading the
/// log. The type remains so that existing transports compile.
struct LogEventsEvicted {
  static constexpr std::string_view kTopic = "transport.log_events_evicted/1";
  Identity upto;
};

/// The event numbers between `after` and `before`, excluding both.
struct NumberRange {
  std::uint64_t after = 0;
  std::uint64_t before = 0;
  bool operator==(const NumberRange&) const = default;
};

/// All ranges of numbers that the log has skipped, because it may have assigned them to events that it then lost. A
/// client whose position lies in such a range has received a lost event, so the node does not resume from there.
/// Published by: transports that skip numbers without storing an EventKind::Hole, before the first event that follows
/// a new range. For: replica.
struct LogRangesSkipped {
  static constexpr std::string_view kTopic = "transport.log_ranges_skipped/1";
  Tag log{};
  std::vector<NumberRange> ranges;
};

}  // namespace sse
