#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "channel/journal.h"
#include "sse/result.h"

namespace sse::api {

/// The history in a node's memory at one moment, for a transport without an event log.
///
/// A busy channel evicts its events within milliseconds, so a scan of the journal itself would miss some in the middle.
/// The snapshot holds references to the entries instead, and gives up each one in `take`. It therefore delays the
/// release of at most `history.budget` bytes. Owned by a Scan, and used by one thread at a time.
class HistorySnapshot {
 public:
  /// Collects the entries that readers would receive, up to the journal's newest position. [worker]
  explicit HistorySnapshot(const channel::Journal& journal);

  [[nodiscard]] bool empty() const { return items_.empty(); }
  /// Removes and returns the oldest entry. If the event was published to several channels, the result lists only those
  /// that still retained it when the snapshot was created.
  [[nodiscard]] channel::EntryRef take();
  [[nodiscard]] unsigned percent() const;
  /// The number of channels that were left out because a protocol plugin manages them.
  [[nodiscard]] std::size_t durableStreams() const { return durable_streams_; }

 private:
  /// An entry together with one of its channels. An event with several channels has one Item for each.
  struct Item {
    channel::EntryRef entry;
    std::string_view channel;  ///< points into `entry`
  };

  /// The newest event that a channel has evicted.
  struct Eviction {
    std::string channel;
    std::uint64_t position;
  };

  void addChannel(const channel::StoredLog& log, std::uint64_t head);
  void addBroadcasts(const channel::Journal& journal, std::uint64_t head);
  void addGapsForEvictions();

  std::deque<Item> items_;           ///< sorted by position
  std::vector<Eviction> evictions_;  ///< empty after the constructor
  std::size_t total_ = 0;
  std::size_t durable_streams_ = 0;
};

/// Returns references to all current values, each channel once. Returns Code::Unavailable while the values are being
/// loaded. [worker]
[[nodiscard]] Result<std::vector<channel::EntryRef>> snapshotOfValues(channel::Journal& journal);

/// Returns true for an internal channel, such as one that carries presence events. Its name begins with a control
/// character, so no request can refer to it. [any]
[[nodiscard]] inline bool isInternalChannel(std::string_view name) {
  return !name.empty() && static_cast<unsigned char>(name.front()) < ' ';
}

}  // namespace sse::api
