#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "sse/event.h"

namespace sse::relay {

/// The checkpoints that a link still has to send, in order. Owned by a Feed; lives on the control thread.
///
/// A new peer receives thousands of checkpoints, and their version vectors repeat the numbers of all epochs that have
/// ended. These repeated entries come directly after a vector's first entry. To save memory, the queue omits the
/// entries from the second one on for as long as they equal those of the previous vector.
class CheckpointQueue {
 public:
  void push(const Checkpoint& checkpoint);
  /// Removes the oldest checkpoint, and returns it exactly as it was pushed. The queue must not be empty.
  [[nodiscard]] Checkpoint pop();
  [[nodiscard]] bool empty() const { return entries_.empty(); }

 private:
  struct Entry {
    Checkpoint rest;
    std::size_t omitted = 0;
  };

  std::deque<Entry> entries_;
  std::vector<Identity> last_pushed_;
  std::vector<Identity> last_popped_;
};

}  // namespace sse::relay
