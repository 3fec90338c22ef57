#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "shared/log_index/block.h"
#include "sse/event.h"

namespace sse::log_index {

/// The default of the `index_span` options. The *span* is how many event numbers one block of the index covers. A
/// *block* lists where each channel's events in that range are stored (see block.h).
inline constexpr std::uint64_t kDefaultSpan = 65'536;

/// An encoded block that is ready to be stored.
struct Block {
  Range range;
  std::string bytes;
};

/// Whether `?last=N` counts an event. [any]
[[nodiscard]] bool isCounted(const EventView& event);

/// Collects the locations of consecutive events in memory, and encodes them as blocks. LogIndex has one for the newest
/// events. Use another one to rebuild a missing block from the log.
///
/// The builder trusts that it has seen every event in `range()` that the log still holds. Not thread-safe.
class BlockBuilder {
 public:
  /// The first event will have a number above `after`. `span` is at least 1.
  BlockBuilder(const Hasher& hasher, std::uint64_t span, std::uint64_t after);

  /// Adds the next event of the log; `location.number` is its number. A number that is already covered is ignored.
  /// An event with several channels is listed under each. Broadcasts, markers of lost events (EventKind::Hole) and
  /// unknown kinds are listed under the empty name, which every query includes.
  void add(const EventView& event, Location location);
  /// Declares that the log has no further events up to `number`.
  void advance(std::uint64_t number);
  /// Forgets the events up to `number`, which may be beyond the last one added.
  void dropUpTo(std::uint64_t number);
  /// Ends blocks early if their events would need more memory than this.
  void limitMemory(std::size_t bytes);

  /// Returns the event number at which the first block ends, once all of its events have been added. Blocks end at
  /// multiples of the span, so that all nodes choose the same ranges. They end earlier if events with many channels
  /// would make them too large, or if memory is short.
  [[nodiscard]] std::optional<std::uint64_t> completeUpTo() const;
  /// Encodes the events up to `upto`, which must be in `range()`. Call `dropUpTo` when the block is stored.
  [[nodiscard]] Block encode(std::uint64_t upto) const;

  /// Appends the locations of `hash` in `range`, and returns the range that they cover. If there are more than `limit`
  /// locations, only the oldest (Forward) or newest (Backward) are appended, and the result is smaller than `range`.
  Range find(Hash hash, Range range, Direction direction, std::size_t limit, std::vector<Location>& locations) const;
  [[nodiscard]] Range range() const { return range_; }
  [[nodiscard]] std::size_t memoryUsage() const;

 private:
  /// An element of the hash table. Nodes are numbered from 1 in the order in which they were added.
  struct Node {
    Entry entry;
    std::uint64_t previous = 0;  ///< the previous node in the same bucket
  };

  void link(Hash hash, const Location& location);

  Hasher hasher_;
  std::uint64_t span_;
  std::size_t max_entries_ = SIZE_MAX;
  Range range_;
  std::deque<Node> nodes_;
  std::uint64_t dropped_ = 0;           ///< how many nodes were removed from the front
  std::vector<std::uint64_t> buckets_;  ///< the newest node of each bucket; the size is a power of two
};

}  // namespace sse::log_index
