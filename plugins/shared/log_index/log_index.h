#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "shared/log_index/block.h"
#include "shared/log_index/block_builder.h"
#include "sse/event.h"

namespace sse::log_index {

/// A request for the locations of some channels' events.
struct Query {
  std::vector<Hash> hashes;  ///< hashes of the channel names, from LogIndex::hashesOf
  Range range;
  std::size_t limit = 1;                     ///< maximum number of locations; at least 1
  Direction direction = Direction::Forward;  ///< whether the oldest or the newest events in `range` are wanted
};

/// What must be read for the next part of a query. A plan stays usable when the index changes.
///
/// The index is stored in *blocks*, each of which covers a range of event numbers. A block's *directory* is kept in
/// memory and points to its *slices*, each of which lists event locations for one channel hash (see block.h).
struct Plan {
  Range range;  ///< the first part of the query's range, or the last part for Direction::Backward
  /// No block covers `range`, so the caller must scan the log itself. There are no slices or locations then.
  bool scan = false;
  std::vector<Slice> slices;        ///< the slices that the caller must read from the stored blocks
  std::vector<Location> locations;  ///< the locations that were found in memory
  std::size_t limit = 1;
  Direction direction = Direction::Forward;
};

/// The result of a plan.
struct Candidates {
  /// The part of the query's range that is answered: every matching event in it is in `locations`.
  Range range;
  /// In the query's direction, without duplicates. Two names may share a hash, and events may have been erased since
  /// they were indexed, so compare each event's channels before delivering, counting or erasing it.
  std::vector<Location> locations;
  /// Set if a slice was missing or damaged; `range` is then empty. Unless the block was trimmed in the meantime, report
  /// the damage. In both cases, call LogIndex::discard and plan again.
  std::optional<Range> damaged;
};

/// Decodes the slices of `plan`. `bytes[i]` is what the store returned for `plan.slices[i]`, or empty. [any]
[[nodiscard]] Candidates resolve(const Hasher& hasher, Plan plan, std::span<const std::string> bytes);

/// An index by channel for an event log, built in bulk. It performs no I/O: its owner stores the blocks and reads them.
///
///     LogIndex index(hasher, span, end_of_last_stored_block);
///     index.addBlock(*Directory::decode(hasher, bytes));  // for each stored block
///     index.trim(lost);
///     index.add(event, location);                         // for each later event, in order
///     if (auto block = index.nextBlock()) store(*block);  // then addBlock with the directory of the stored block
///
///     auto plan = index.plan({index.hashesOf(channels), {after, until}, 256});
///     auto found = resolve(hasher, plan, read(plan.slices));  // unless plan.scan; read `lost` after the events
///
/// An event number is covered by a block, by the *tail* (the newest events, which are indexed in memory), or by
/// nothing. The index never reports an uncovered range as empty: it requests a scan, and lists the range in
/// `firstMissing`.
///
/// Each block records its own range, and blocks may overlap or arrive in any order. The *span*, which is how many event
/// numbers a new block covers, can therefore change between restarts and differ between nodes. Nodes that share a store
/// should store a block under `range.after` unless one exists there, and then add the directory of the block that the
/// store holds.
///
/// Owned by a transport. Not thread-safe.
class LogIndex {
 public:
  /// The tail starts after number `after`.
  LogIndex(const Hasher& hasher, std::uint64_t span, std::uint64_t after)
      : hasher_(hasher), tail_(hasher, span, after) {}

  /// Adds the next event to the tail. No event that the log holds may be skipped; see also `restartTail`.
  void add(const EventView& event, const Location& location) { tail_.add(event, location); }
  /// Declares that the log has no further events up to `number`.
  void advance(std::uint64_t number) { tail_.advance(number); }
  /// Empties the tail and continues after `number`, for an owner that skips a part of the log. Whatever no block covers
  /// up to `number` becomes missing.
  void restartTail(std::uint64_t number);
  /// Forgets the events up to `lost`, which the log has dropped. Stored blocks that end at or before it can be deleted.
  void trim(std::uint64_t lost);

  /// Whether `nextBlock` would return a block.
  [[nodiscard]] bool hasNextBlock() const { return tail_.completeUpTo().has_value(); }
  /// Encodes the oldest complete span of the tail. Its events stay in the tail until `addBlock` covers them.
  [[nodiscard]] std::optional<Block> nextBlock() const;
  /// Adds a stored block. It replaces the blocks within its range, and is ignored if a larger one contains it.
  void addBlock(Directory directory);
  /// Forgets the block with this range, because it is damaged or no longer stored.
  void discard(Range block);
  /// Keeps the index within `bytes` as far as possible, by ending blocks early and condensing their directories (see
  /// Directory::condense).
  void limitMemory(std::size_t bytes);
  [[nodiscard]] std::size_t memoryLimit() const { return max_bytes_; }
  /// The oldest range before the tail that no block covers. Rebuild it with a BlockBuilder.
  [[nodiscard]] std::optional<Range> firstMissing() const;

  /// Returns the hashes of `channels`, and the hash under which broadcasts are listed. The index cannot serve
  /// kEveryChannel; scan the log for it instead.
  [[nodiscard]] std::vector<Hash> hashesOf(std::span<const std::string> channels) const;
  /// Plans the next part of a query. Unless the query's range is empty, the plan's range is not empty either.
  [[nodiscard]] Plan plan(const Query& query) const;

  [[nodiscard]] const Hasher& hasher() const { return hasher_; }
  /// The range of the tail. The next event to add is the first one above `tail().upto`.
  [[nodiscard]] Range tail() const { return tail_.range(); }
  [[nodiscard]] std::size_t blockCount() const { return blocks_.size(); }
  [[nodiscard]] std::size_t condensedCount() const;
  /// Bytes of memory that the directories and the tail use.
  [[nodiscard]] std::size_t memoryUsage() const { return directory_bytes_ + tail_.memoryUsage(); }

 private:
  using Blocks = std::map<std::uint64_t, Directory>;
  enum class Source : std::uint8_t { Trimmed, Block, Tail, Missing };
  /// Consecutive event numbers that are all trimmed, all in one block, all in the tail, or all missing from the index.
  struct Segment {
    Source source = Source::Missing;
    Range range;
    const Directory* directory = nullptr;
  };

  [[nodiscard]] Segment segmentAt(std::uint64_t number) const;
  Range collect(const Segment& segment, Range range, const Query& query, Plan& plan) const;
  Blocks::iterator erase(Blocks::iterator block);
  void shortenTail();
  void condenseIfNeeded();

  Hasher hasher_;
  BlockBuilder tail_;
  /// Keyed by the end of each block's range. No block contains another, so their starts are in order too.
  Blocks blocks_;
  std::uint64_t lost_ = 0;
  std::size_t directory_bytes_ = 0;
  std::size_t max_bytes_ = SIZE_MAX;
};

}  // namespace sse::log_index
