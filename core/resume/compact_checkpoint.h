#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "sse/event.h"

namespace sse::resume {

/// A checkpoint that shares the unchanging part of its version vector with other checkpoints of the same node.
///
/// A vector lists the node's own epoch first, and then the others, the most recently advanced one last. The number of a
/// stopped process never changes again, so such numbers collect near the beginning, one for each restart in the
/// cluster. That order affects only how much memory is saved: any vector is restored exactly. An immutable value. [any]
class CompactCheckpoint {
 public:
  /// Omits the `shared` numbers after the first one of the vector. `base` must begin with those numbers.
  CompactCheckpoint(const Checkpoint& whole, std::shared_ptr<const std::vector<Identity>> base, std::size_t shared);

  [[nodiscard]] std::uint64_t position() const { return rest_.position; }
  /// The length of the whole version vector.
  [[nodiscard]] std::size_t numbers() const { return rest_.highest.size() + shared_; }
  /// The original checkpoint.
  [[nodiscard]] Checkpoint expand() const;

 private:
  Checkpoint rest_;  ///< without the shared numbers
  std::shared_ptr<const std::vector<Identity>> base_;
  std::size_t shared_;
};

/// Compacts the successive checkpoints of one node. Owned by that node's CheckpointLog, and used under the same lock.
class CheckpointCompactor {
 public:
  [[nodiscard]] CompactCheckpoint compact(const Checkpoint& checkpoint);

 private:
  std::shared_ptr<const std::vector<Identity>> base_;
  std::vector<Identity> previous_;  ///< the previous checkpoint's vector, without its first number
  std::size_t wasted_ = 0;          ///< the numbers that were stored although a newer base would have had them
};

}  // namespace sse::resume
