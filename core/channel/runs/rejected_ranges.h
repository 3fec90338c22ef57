#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace sse::channel {

/// The journal positions of one channel's rejected marks. A mark is metadata that states an event's role in a run (see
/// mark.h). A reader may still encounter a rejected mark, either when it reads older events from the event log or
/// because it was accepted at first and revoked later. Owned by the channel's RunState; MarkIntake has another instance
/// for the marks of all channels together. Not thread-safe.
///
/// Consecutive rejected marks are stored as one range. For example, the 256 chunks that a writer had in flight when it
/// moved to another node need only one range.
class RejectedRanges {
 public:
  /// Records a rejected mark. Positions must be added in ascending order. If more than `most` ranges result, the oldest
  /// is forgotten.
  void add(std::uint64_t position, std::size_t most) {
    if (adjoins_) {
      ranges_.back().last = position;
      return;
    }
    adjoins_ = true;
    ranges_.push_back({position, position});
    if (ranges_.size() <= most) return;
    forgotten_ = ranges_.front().last;
    ranges_.erase(ranges_.begin());
  }
  /// Closes the newest range, so that the next rejected mark begins a new one. Call it when a mark is accepted.
  void endRange() { adjoins_ = false; }

  /// Returns true if the mark at `position` is recorded as rejected. `position` must belong to a mark of this channel.
  [[nodiscard]] bool contains(std::uint64_t position) const {
    const auto range = std::ranges::lower_bound(ranges_, position, {}, &Range::last);
    return range != ranges_.end() && range->first <= position;
  }
  /// Returns the position up to which it is no longer known which marks were accepted. Readers receive a gap in place
  /// of those marks.
  [[nodiscard]] std::uint64_t forgotten() const { return forgotten_; }

 private:
  struct Range {
    std::uint64_t first;
    std::uint64_t last;
  };

  std::vector<Range> ranges_;  ///< in ascending order
  std::uint64_t forgotten_ = 0;
  bool adjoins_ = false;  ///< no mark has been accepted since the newest range was started
};

}  // namespace sse::channel
