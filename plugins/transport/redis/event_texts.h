#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "transport/redis/reply.h"

namespace sse::redis {

/// An event is stored as an entry of a Redis stream. The entry's ID consists of the event's number and time, and its
/// *texts* are alternating field names and values. The first name is the event's kind, and the first value is its
/// channel. docs/internals/redis-format.md has examples.

/// Appends the texts of `event` to `words`. They point into `event` and into `by`, which identifies the publisher.
/// [any]
void appendTexts(const EventView& event, std::string_view by, std::vector<std::string_view>& words);

/// Like appendTexts, for a *pack*, which holds several chunks of a run (see sse/pack.h). `count` is its number of
/// chunks, in decimal. [any]
void appendPackTexts(const EventView& pack, std::string_view count, std::string_view by,
                     std::vector<std::string_view>& words);

struct StoredEvent {
  EventView event;      ///< points into the reply; its ID has no epoch
  std::string_view by;  ///< the publisher, as passed to appendTexts
  bool is_pack = false;
  /// The entry refers to a batch (see batch.h), whose events are in a separate Redis string. Until that string has been
  /// read into `event.body`, the events are treated as lost.
  bool is_batch = false;
  std::uint64_t count = 1;  ///< how many event numbers the entry covers
  std::uint64_t size = 0;   ///< size of a batch's string, in bytes

  [[nodiscard]] std::uint64_t firstNumber() const { return event.id.number - std::min(count, event.id.number) + 1; }
  /// Appends the event, or the events of the pack or batch, with the epoch `log` in their IDs.
  void appendTo(std::vector<EventView>& events, const Tag& log) const;
};

/// Parses one stream entry, or returns nothing if the reply is not an entry. A kind that only a later version knows
/// becomes an EventKind::Hole, so readers receive a gap. [any]
std::optional<StoredEvent> storedEventOf(const redisReply& entry);

/// Parses an array of stream entries into events of the epoch `log`. Skips items that are not entries. [any]
EventBatch eventsOf(const redisReply& entries, const Reply& storage, const Tag& log);

/// Hex-encodes the bytes that identify an Idempotency-Key, which gives its name in Redis. [any]
std::string hexOf(std::string_view bytes);

}  // namespace sse::redis
