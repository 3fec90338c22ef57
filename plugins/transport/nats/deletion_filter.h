#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "transport/nats/source.h"

namespace sse::nats {

/// Removes deleted channels from a *page*, a batch of older events read from JetStream. Owned by Pages. [control]
///
/// A deletion replaces the messages on its channel's subject, but multi-channel events are stored on a shared subject
/// and remain. Such an event is deleted in a channel if the next message on that channel's subject is a deletion.
/// Checking that takes a request for each channel. The filter avoids most requests with a fixed-size table of the
/// deletions that this node has seen. Channels may share a slot, which only causes a needless request.
///
/// The server stores a deletion first, and removes the channel's messages afterwards. If its disk fills up or it
/// crashes in between, they remain. The filter therefore also drops single-channel events whose deletion is still in
/// the table.
class DeletionFilter {
 public:
  /// Receives the filtered events, or nullopt if the stream cannot be read now.
  using Done = std::function<void(std::optional<EventBatch>)>;

  /// `asking` must outlive this object.
  explicit DeletionFilter(const Asking& asking) : asking_(asking) {}

  /// Call it when the node starts following a new event log. The caller must then `add` every deletion after the event
  /// `number`.
  void beginAfter(std::uint64_t number);
  void add(std::string_view channel, std::uint64_t number);

  /// Removes the deleted channels from each event, and drops the events that then belong to none of `channels`, which
  /// may contain kEveryChannel. Calls `done` once, possibly before it returns, unless the connection ends.
  void apply(EventBatch batch, const std::vector<std::string>& channels, Done done);

 private:
  struct Deletion {
    std::size_t channel_hash = 0;
    std::uint64_t number = 0;
  };
  static constexpr std::size_t kSlots = 16'384;
  [[nodiscard]] static std::size_t hashOf(std::string_view channel);
  [[nodiscard]] bool isKnownDeleted(const EventView& event) const;
  [[nodiscard]] bool mayBeDeleted(std::string_view channel, std::uint64_t number) const;

  const Asking& asking_;
  std::uint64_t known_after_ = UINT64_MAX;
  std::vector<Deletion> newest_ = std::vector<Deletion>(kSlots);  ///< the newest deletion of each slot
};

}  // namespace sse::nats
