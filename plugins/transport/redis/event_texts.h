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

/// How an event stands in the log: an entry of the stream, whose id is the event's number and time, with texts that are
/// names and values in turn. The first name is the event's kind, the first value its channel. README.md has examples.

/// Appends the texts of `event` to `words`. They point into `event`, and into `by`, which says who published it. [any]
void appendTexts(const EventView& event, std::string_view by, std::vector<std::string_view>& words);

/// The same for a pack, as LogOutbox gives it. `count`: of its pieces, in digits. [any]
void appendPackTexts(const EventView& pack, std::string_view count, std::string_view by,
                     std::vector<std::string_view>& words);

struct StoredEvent {
  EventView event;      ///< points into the reply; without a tag
  std::string_view by;  ///< as it was given to appendTexts
  bool is_pack = false;
  /// The events are in a string of their own. Until that has been read into `event.body`, the batch counts as lost.
  bool is_batch = false;
  std::uint64_t count = 1;  ///< how many numbers the entry takes
  std::uint64_t size = 0;   ///< of a batch's string, in bytes

  [[nodiscard]] std::uint64_t firstNumber() const { return event.id.number - std::min(count, event.id.number) + 1; }
  /// Appends the event, or the events of the pack or batch, as those of `log`.
  void appendTo(std::vector<EventView>& events, const Tag& log) const;
};

/// Reads one entry. An event of a kind that only a later version knows is a Hole: its readers are told a gap. None: the
/// reply is no entry. [any]
std::optional<StoredEvent> storedEventOf(const redisReply& entry);

/// Reads entries, all of `log`. What is no entry is left out. [any]
EventBatch eventsOf(const redisReply& entries, const Reply& storage, const Tag& log);

/// The name of an Idempotency-Key in Redis, from the bytes that name it. [any]
std::string hexOf(std::string_view bytes);

}  // namespace sse::redis
