#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>

#include "sse/event.h"
#include "sse/messages.h"

namespace memory {

/// Stores events under consecutive numbers, and evicts the oldest ones beyond a size limit. Replace this class with
/// calls to your storage. Owned by the plugin. [control]
class EventLog {
 public:
  /// Creates an empty log with a new epoch.
  explicit EventLog(std::size_t max_bytes);

  [[nodiscard]] const sse::Tag& epoch() const { return epoch_; }

  /// Stores the offered events, except duplicates. Sets `stored` to the new events, and returns each event's outcome.
  sse::EventsTaken append(const sse::EventsOffered& offered, sse::EventBatch& stored);

  /// Returns the first page of the requested events.
  [[nodiscard]] sse::OlderEventsRead read(const sse::OlderEventsWanted& request) const;

 private:
  struct Event {
    sse::EventKind kind;
    std::uint64_t number;
    std::string channel;
    std::string client;
    std::string publisher_id;
    std::string idempotency;
    std::string body;
    bool deleted = false;

    [[nodiscard]] std::size_t size() const;
    [[nodiscard]] bool matches(const sse::OlderEventsWanted& request) const;
  };
  using Events = std::deque<std::shared_ptr<Event>>;

  [[nodiscard]] sse::EventsTaken::Outcome outcomeOfDuplicate(const Event& first, const sse::EventView& retry) const;
  void store(const std::shared_ptr<Event>& event);
  [[nodiscard]] std::uint64_t numberBeforeLast(const sse::OlderEventsWanted& request) const;
  [[nodiscard]] sse::EventBatch batchOf(Events events) const;

  std::size_t max_bytes_;
  sse::Tag epoch_{};
  Events events_;              ///< the events with the numbers `evicted_` + 1, `evicted_` + 2, and so on
  std::uint64_t evicted_ = 0;  ///< the number of the newest evicted event
  std::size_t bytes_ = 0;
  std::unordered_map<std::string, std::shared_ptr<Event>> by_key_;  ///< the events that have an idempotency key
};

}  // namespace memory
