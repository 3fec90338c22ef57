#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "channel/runs/mark.h"
#include "channel/runs/run.h"

namespace sse::channel {

/// The state that results from the Edits of one channel. An Edit is a conditional change that a protocol plugin makes
/// to a channel. Owned by the channel's RunState. Not thread-safe, and performs no I/O.
///
/// An Edit can append an event and set *values*, which are named strings that are stored with the channel.
///
/// Each Edit records how far its node had read, and is accepted only if the channel has not changed since. For example,
/// two nodes have read the event log up to event 40 and each creates an Edit. The Edit stored as event 41 is accepted,
/// and the one stored as event 42 is rejected.
class Edits {
 public:
  /// Returns true if the channel has not changed since the node that created `mark` read it. Event numbers must be
  /// comparable, so the Edit has to come from the event log or, without one, from this node.
  [[nodiscard]] bool accepts(const Run& run, const EditMark& mark) const;
  /// Applies an accepted Edit to this object and to `run`.
  void apply(Run& run, const EditMark& mark, const Stamped& stamped);
  /// Discards all state because the channel was deleted. `number` is the event number of the deletion.
  void erase(std::uint64_t number);
  /// Copies the values of `other` whose names are not set in this object.
  void addValuesOf(const Edits& other);

  /// Event number of the Edit that created the channel.
  [[nodiscard]] std::uint64_t first() const { return first_; }
  /// Event number of the newest Edit, or of the channel's deletion if that came later.
  [[nodiscard]] std::uint64_t changed() const { return changed_; }
  /// Event number of the newest Edit that carried an event.
  [[nodiscard]] std::uint64_t newestEvent() const { return newest_event_; }
  [[nodiscard]] const Values& values() const { return values_; }
  /// Approximate memory used by `values()`, in bytes.
  [[nodiscard]] std::size_t valueBytes() const { return value_bytes_; }
  /// Approximate memory used by `values()` and `newestValues()` together, in bytes.
  [[nodiscard]] std::size_t bytes() const { return value_bytes_ + newest_values_.size(); }
  /// Journal position of the newest Edit.
  [[nodiscard]] std::uint64_t position() const { return position_; }
  /// The values that the newest Edit set, encoded by `valuesText`.
  [[nodiscard]] const std::string& newestValues() const { return newest_values_; }

 private:
  void set(const std::string& name, const std::string& value);

  std::uint64_t first_ = 0;
  std::uint64_t newest_event_ = 0;
  std::uint64_t changed_ = 0;
  std::uint64_t position_ = 0;
  std::string newest_values_;
  Values values_;
  std::size_t value_bytes_ = 0;
};

}  // namespace sse::channel
