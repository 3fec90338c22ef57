#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "sse/event.h"

namespace sse::channel {

/// Maps each epoch to its highest event number, such as `{a: 41, b: 7}`. An epoch (`Tag`) is one lifetime of a node's
/// process. The number 0 means that the epoch is known, but none of its events have arrived.
///
/// Every restart adds an epoch, so the size is limited to kLimit. A full vector evicts an epoch with number 0, or else
/// the least recently raised one. A copyable value without locking.
class VersionVector {
 public:
  static constexpr std::size_t kLimit = 1024;

  /// Raises the number of `id.origin` to `id.number`. Returns false if it was already at least that high.
  bool raise(const Identity& id);
  void raise(const std::vector<Identity>& ids) {
    for (const auto& id : ids) raise(id);
  }
  /// Makes `epoch` known, with number 0 if it is new.
  void note(const Tag& epoch);

  [[nodiscard]] bool knows(const Tag& epoch) const;
  /// 0 for an epoch that is not known.
  [[nodiscard]] std::uint64_t numberOf(const Tag& epoch) const;
  [[nodiscard]] bool empty() const { return ids_.empty(); }
  /// All epochs, with the most recently raised one last.
  [[nodiscard]] const std::vector<Identity>& list() const { return ids_; }
  /// The epochs whose number is greater than 0.
  [[nodiscard]] std::vector<Identity> heard() const;
  /// The epochs whose number is 0.
  [[nodiscard]] std::vector<Identity> quiet() const;
  /// True if the vector is almost full. An epoch that is not in it may then have been forgotten.
  [[nodiscard]] bool crowded() const;
  /// Returns true if this vector has a higher number than `had` for some epoch, ignoring epochs for which `counts`
  /// returns false. For example, `{a: 5}` exceeds `{a: 4}` and `{b: 9}`, but not `{a: 5, b: 1}`.
  [[nodiscard]] bool exceeds(const std::vector<Identity>& had, const std::function<bool(const Tag&)>& counts) const;

 private:
  /// Moves the epoch to the end, where it is found first the next time.
  Identity& touch(const Tag& epoch);
  [[nodiscard]] std::vector<Identity> select(bool heard) const;

  std::vector<Identity> ids_;
};

}  // namespace sse::channel
