#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "resume/compact_checkpoint.h"
#include "resume/seen.h"
#include "sse/event.h"
#include "sse/loop.h"

namespace sse::resume {

/// Checkpoints of one journal, oldest first. Owned by the CheckpointStore, used under its lock. Holds at most kMost,
/// with at most kMostNumbers in them. If it is full, every second one of the older half goes: old ones stand further
/// apart then, and the oldest stays. The newest of those that are too old stays as well, for positions before the next.
class CheckpointLog {
 public:
  static constexpr std::size_t kMost = 4096;
  static constexpr std::size_t kMostNumbers = 262'144;  ///< at most 4 MiB; checkpoints share most of them

  /// Keeps one, in any order of positions. One for the same position takes the place of the old one.
  void add(const Checkpoint& checkpoint, Clock::time_point now);

  /// Forgets what is older than `max_age`, except the newest of it.
  void expire(Clock::time_point now, Duration max_age);

  /// The newest at or before `position`.
  [[nodiscard]] std::optional<Checkpoint> find(std::uint64_t position) const;

  /// The oldest at or behind `position`.
  [[nodiscard]] std::optional<Checkpoint> findFrom(std::uint64_t position) const;

  /// The newest of which `seen` has everything. A journal only grows, so this is one search.
  [[nodiscard]] std::optional<Checkpoint> covered(const Seen& seen) const;

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  /// When the newest was added.
  [[nodiscard]] Clock::time_point newest() const { return newest_; }
  void each(const std::function<void(const Checkpoint&)>& look) const {
    for (const auto& entry : entries_) look(entry.checkpoint.expand());
  }

 private:
  struct Entry {
    CompactCheckpoint checkpoint;
    Clock::time_point added;
  };
  void thin();

  CheckpointCompactor compactor_;
  std::deque<Entry> entries_;  // by position, each once
  std::size_t numbers_ = 0;    // of all entries
  Clock::time_point newest_;
};

/// Every checkpoint that this node keeps: of its own journal, and of other nodes' as they told. Owned by the running
/// node, which makes it before the journal. Thread-safe: one mutex, held for a search or a copy, and never while
/// another lock is taken.
class CheckpointStore {
 public:
  static constexpr std::size_t kMostNodes = 1024;  ///< of more, the one not heard of for longest is forgotten

  /// `own` is the epoch of this node. Checkpoints of others are kept for `max_age`.
  CheckpointStore(Tag own, Duration max_age) : own_(own), max_age_(max_age) {}

  /// Keeps a checkpoint of another node. One of this node is ignored, as it knows itself better. [any]
  void keep(const Checkpoint& checkpoint, Clock::time_point now);

  /// Keeps one of this node. [any]
  void recordOwn(const Checkpoint& checkpoint, Clock::time_point now);

  /// The newest of `node`, which may be this one, at or before `position`. [any]
  [[nodiscard]] std::optional<Checkpoint> find(const Tag& node, std::uint64_t position) const;

  /// True if a checkpoint of another `node` has come within the last minute. [any]
  [[nodiscard]] bool isRecent(const Tag& node) const;

  /// The oldest of another `node` at or behind `position`. [any]
  [[nodiscard]] std::optional<Checkpoint> findFrom(const Tag& node, std::uint64_t position) const;

  /// Shows all to `look`, this node's own too, each node's oldest first. Holds the lock meanwhile. [any]
  void each(const std::function<void(const Checkpoint&)>& look) const;

  /// The newest position of this node up to which `seen` has everything, as far as checkpoints tell; 0: none. `now` is
  /// the checkpoint of this moment: a client that has everything gets the newest position. [any]
  [[nodiscard]] std::uint64_t covered(const Seen& seen, const Checkpoint& now) const;

  /// Forgets what is too old. [any]
  void expire(Clock::time_point now);

 private:
  const Tag own_;
  const Duration max_age_;
  mutable std::mutex mutex_;
  CheckpointLog local_;
  std::map<Tag, CheckpointLog> others_;
  Clock::time_point now_;  ///< of the last `expire`
};

}  // namespace sse::resume
