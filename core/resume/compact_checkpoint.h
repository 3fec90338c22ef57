#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "sse/event.h"

namespace sse::resume {

/// A checkpoint that shares the unchanging part of its version vector with other checkpoints of the same node.
///
/// The vector holds the highest event number of each epoch: the node's own epoch first, then the others from least to
/// most recently updated. Each restart in the cluster leaves an entry that never changes again, so these entries
/// collect near the front, where they can be shared. A vector in another order saves less memory, but is still restored
/// exactly. An immutable value. [any]
class CompactCheckpoint {
 public:
  /// Stores `whole` without the vector entries at indexes 1 to `shared`. `base`, the list of entries that checkpoints
  /// share, must begin with those entries.
  CompactCheckpoint(const Checkpoint& whole, std::shared_ptr<const std::vector<Identity>> base, std::size_t shared);

  [[nodiscard]] std::uint64_t position() const { return rest_.position; }
  /// The length of the whole version vector.
  [[nodiscard]] std::size_t numbers() const { return rest_.highest.size() + shared_; }
  /// The original checkpoint.
  [[nodiscard]] Checkpoint expand() const;

 private:
  Checkpoint rest_;  ///< the checkpoint without the vector entries that are in `base_`
  std::shared_ptr<const std::vector<Identity>> base_;
  std::size_t shared_;
};

/// Compacts the successive checkpoints of one node. Owned by that node's CheckpointLog, and used under the same lock.
class CheckpointCompactor {
 public:
  [[nodiscard]] CompactCheckpoint compact(const Checkpoint& checkpoint);

 private:
  std::shared_ptr<const std::vector<Identity>> base_;
  std::vector<Identity> previous_;  ///< the previous checkpoint's vector, without its first entry
  std::size_t wasted_ = 0;          ///< count of copied entries that an up-to-date `base_` would have shared
};

}  // namespace sse::resume
