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

  /// Returns what a client with the Last-Event-ID `id` has seen. `checkpoint` is from the node that issued the ID, at
  /// or before the client's position there.
  ///
  /// For example, the ID `40-c~107-a` means event 40 of node c, which node a delivered at its position 107. If a's
  /// checkpoint at position 100 is `{a: 99, b: 12, c: 30}`, the client has `{a: 107, b: 12, c: 40}`: a's own events up
  /// to the position, b's up to the checkpoint, and c's up to the event itself. (A node's own events are numbered by
  /// their positions.)
  static Seen at(const channel::Position& id, const Checkpoint& checkpoint);

  /// Returns the highest number seen of `epoch`, or 0 if none was seen.
  [[nodiscard]] std::uint64_t number(const Tag& epoch) const;

  [[nodiscard]] bool has(const Identity& event) const { return event.number <= number(event.origin); }

  /// True if everything that a journal had at `checkpoint` was seen.
  [[nodiscard]] bool covers(const Checkpoint& checkpoint) const;

  /// Returns the version vector, sorted by epoch, with one entry per epoch.
  [[nodiscard]] const std::vector<Identity>& numbers() const { return numbers_; }

 private:
  std::vector<Identity> numbers_;
};

/// Returns, for each epoch, the newest event that a node needs in order to have everything that the client with `id`
/// had at `checkpoint`. The checkpoint is from the node that issued the ID. A peer can wait for these events to arrive.
/// It could not wait for the result of Seen::at, whose entry for the issuing node is a position and need not be the
/// number of any event. [any]
[[nodiscard]] std::vector<Identity> newestEvents(const channel::Position& id, const Checkpoint& checkpoint);

}  // namespace sse::resume
