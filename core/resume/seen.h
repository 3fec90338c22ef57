#pragma once

#include <cstdint>
#include <vector>

#include "channel/position.h"
#include "sse/event.h"

namespace sse::resume {

/// What a client has seen, as a version vector. Example: `{a: 41, b: 7}` has the events 1 to 41 of a and 1 to 7 of b.
/// Sorted once and immutable, because it is compared with many checkpoints. [any]
class Seen {
 public:
  Seen() = default;
  /// If an epoch occurs several times, its highest number applies.
  explicit Seen(std::vector<Identity> numbers);

  /// Returns what a client with the Last-Event-ID `id` has seen. `checkpoint` is from the sending node, at or before
  /// the position there. Example: the id is `40-c~107-a`, and a had `{a: 99, b: 12, c: 30}` at 100. The client has
  /// `{a: 107, b: 12, c: 40}`: a's own events up to the position, b's up to the checkpoint, c's up to the event itself.
  /// (A node's own events are numbered by their positions.)
  static Seen at(const channel::Position& id, const Checkpoint& checkpoint);

  /// Returns the highest number seen of `epoch`, or 0 if none was seen.
  [[nodiscard]] std::uint64_t number(const Tag& epoch) const;

  [[nodiscard]] bool has(const Identity& event) const { return event.number <= number(event.origin); }

  /// True if everything that a journal had at `checkpoint` was seen.
  [[nodiscard]] bool covers(const Checkpoint& checkpoint) const;

  /// Sorted by epoch, each once.
  [[nodiscard]] const std::vector<Identity>& numbers() const { return numbers_; }

 private:
  std::vector<Identity> numbers_;
};

/// Returns, for each epoch, the newest event that a node needs in order to have everything that the client with `id`
/// had at `checkpoint`. The checkpoint is from the node that issued the ID. Unlike positions, these events reach every
/// peer. [any]
[[nodiscard]] std::vector<Identity> newestEvents(const channel::Position& id, const Checkpoint& checkpoint);

}  // namespace sse::resume
