#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "sse/units.h"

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

/// After a crash or failover, a log stores an EventKind::Hole whose number is above every number that it may have lost.
/// That hole is *bounded* if its body is this prefix and the decimal number of the last event that survived, as in
/// `survivor:41`. This promises that nothing up to that event was lost, and that no event lies between it and the hole.
/// Readers that can verify their own continuity then receive no gap. The body must be the same in every read, and a
/// running node must receive the hole in PeerEvents before it receives a page from the recovered server.
inline constexpr std::string_view kSurvivorPrefix = "survivor:";

/// Returns the last surviving number if `event` is a bounded hole. [any]
[[nodiscard]] inline std::optional<std::uint64_t> survivorOf(const EventView& event) {
  if (event.kind != EventKind::Hole || !event.channel.empty() || !event.body.starts_with(kSurvivorPrefix)) return {};
  const auto survivor = parseNumber<std::uint64_t>(event.body.substr(kSurvivorPrefix.size()));
  return survivor && *survivor < event.id.number ? survivor : std::nullopt;
}

}  // namespace sse
