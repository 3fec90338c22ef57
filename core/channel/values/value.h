#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "channel/entry.h"

/// Basic types for current values. A current value is the newest event of a channel in a channel group with `latest`
/// enabled. docs/internals/journal.md describes how values are stored. All functions: [any]
namespace sse::channel {

/// A channel's current value, or the record of its removal.
struct Value {
  EntryRef entry;
  std::uint64_t place = 0;  ///< unique position in the table's order of changes; see `placeOf`
  std::uint64_t stamp = 0;  ///< relay only: timestamp that resolves conflicts; the higher one wins
};
using ValuesByName = std::map<std::string, Value, std::less<>>;
using ValuesByPlace = std::map<std::uint64_t, const Value*>;

/// `placeOf` converts a change number to a Value::place, and `numberAt` converts it back. The change number is the
/// event's number in the event log or, without a log, a counter on this node. Saved values from an earlier epoch have
/// no change number, so they use the places below `placeOf(0)`, for which `numberAt` returns 0.
[[nodiscard]] constexpr std::uint64_t placeOf(std::uint64_t number) { return (std::uint64_t{1} << 40) + number; }
[[nodiscard]] constexpr std::uint64_t numberAt(std::uint64_t place) {
  return place > placeOf(0) ? place - placeOf(0) : 0;
}

/// How far a reader has read the table of values. The reader's event ID encodes every field except `load`.
struct ValueCursor {
  Tag epoch{};              ///< all zeros if the reader has nothing yet
  std::uint64_t place = 0;  ///< the reader has every change up to this place
  std::uint64_t clean = 0;  ///< the reader holds no value that was removed up to this change number
  std::uint64_t head = 0;   ///< newest change number on the node that the reader last read from
  std::uint64_t load = 0;   ///< this node's count of table loads at the last read; 0 before the first read here
};

/// Returns the SSE event name of `entry`, or an empty string if it has none.
[[nodiscard]] inline std::string_view eventNameOf(const Entry& entry) {
  constexpr std::string_view kField = "event: ";
  const auto body = entry.body();
  return body.starts_with(kField) ? body.substr(kField.size(), body.find('\n') - kField.size()) : "";
}

/// Returns true if a value may not have this event name, because streams of values use it for their own events.
[[nodiscard]] inline bool isReservedForValues(std::string_view name) {
  return name == "reset" || name == "current" || name == "removed" || name == "sse-cluster-position";
}

/// Returns true if `entry` removes its channel's value: it is a removal event or deletes the channel.
[[nodiscard]] bool isRemoval(const Entry& entry);

/// Returns the data of a removal event, such as `{"channel":"sensors/7"}`.
[[nodiscard]] std::string removalData(std::string_view channel);

}  // namespace sse::channel
