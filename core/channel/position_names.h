#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sse/event.h"

namespace sse::channel {

/// Converts between journal positions and the IDs on the wire, which consist of a number and an epoch.
///
/// A node that numbers events itself uses its own epoch. If the transport has an event log, the node uses that log's
/// numbers and epoch, so that an event has the same ID on every node. Owned by the journal.
///
/// For example, a node with epoch `aaaaaaaa` follows the log `llllllll` from position 1. Position 8 then has the ID
/// `7-llllllll`, which is valid on every node that follows the log. `7-aaaaaaaa` no longer identifies a position.
class PositionNames {
 public:
  explicit PositionNames(const Tag& own);

  /// From now on, maps position `base` + N to event number N of `log`. Events up to number `after` are not in this
  /// journal. The caller holds the journal's lock.
  void follow(const Tag& log, std::uint64_t base, std::uint64_t after);

  /// Returns the ID of a position, even one from before the current log. Lock-free, as every heartbeat calls it. [any]
  [[nodiscard]] Identity nameOf(std::uint64_t position) const;
  /// Returns the position for an ID, which may not have been reached yet. Returns nullopt if the ID belongs to another
  /// log or node. [any]
  [[nodiscard]] std::optional<std::uint64_t> positionOf(const Identity& name) const;
  /// Returns the position at which the current log's numbering begins, or 0 if this node numbers events itself. [any]
  [[nodiscard]] std::uint64_t base() const { return newest_.load(std::memory_order_acquire)->base; }
  /// True once the journal takes its event numbers from a transport's log, which begins with the first `follow`. Until
  /// then it is false even if the transport has a log: use publish::Shared::hasLog to test for that. [any]
  [[nodiscard]] bool followsLog() const { return base() != 0; }
  /// Returns the position up to which the log's events were never in this journal, or 0 without an event log. [any]
  [[nodiscard]] std::uint64_t start() const { return newest_.load(std::memory_order_acquire)->start; }

 private:
  struct Stretch {
    Tag tag;
    std::uint64_t base;
    std::uint64_t start;
    const Stretch* older;
  };

  std::vector<std::unique_ptr<const Stretch>> stretches_;  ///< never shrinks, because readers hold no lock
  std::atomic<const Stretch*> newest_;
};

}  // namespace sse::channel
