#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "sse/event.h"
#include "transport/redis/batch.h"

namespace sse::redis {

/// Collects the arguments of one call of Script::AppendBatch. The events must stay valid while it is used. [control]
class OutgoingBatch {
 public:
  /// `may_contain` says whether the log's batches may have events of a channel.
  explicit OutgoingBatch(std::function<bool(std::string_view channel)> may_contain)
      : may_contain_(std::move(may_contain)) {}

  /// Adds an event. Returns false if its idempotency key is already in this batch: only Redis decides about duplicates,
  /// so the event must wait for the next one.
  [[nodiscard]] bool add(std::uint64_t ticket, const EventView& event);
  [[nodiscard]] bool isFull() const;
  [[nodiscard]] const std::vector<std::uint64_t>& tickets() const { return tickets_; }

  /// Appends the arguments of append_batch.lua to `words`, except for the first three. They point into this object.
  /// One of them is stored as the field `by`, which identifies the publishes. It consists of the prefix `node` and the
  /// events' tickets (values of this node's publish counter) as ranges, such as "17-20,22-22".
  void appendArguments(std::string_view node, std::vector<std::string_view>& words);

 private:
  void addRemoval(const EventView& event);

  std::function<bool(std::string_view channel)> may_contain_;
  BatchEncoder encoder_;
  std::vector<std::uint64_t> tickets_;
  std::vector<std::string_view> channels_;  ///< the channel of each event that is not in `removals_`
  /// Three script arguments for each event that deletes a channel or removes a current value.
  std::vector<std::string> removals_;
  std::unordered_set<std::string_view> key_names_;
  std::vector<std::pair<std::string_view, std::string>> keys_;
  std::vector<std::string> arguments_;
};

/// Calls `each` with every ticket in `ranges`, as OutgoingBatch writes them, but at most `count` times. [any]
void forEachTicket(std::string_view ranges, std::uint64_t count, const std::function<void(std::uint64_t ticket)>& each);

/// How many leading bytes of EventView::idempotency identify the key. The rest identifies the event's content.
inline constexpr std::size_t kKeyNameSize = 16;

}  // namespace sse::redis
