#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "sse/log_status.h"

namespace sse::channel {

/// The ranges of event numbers that the event log has skipped because it may have lost the events with those numbers. A
/// client may have received such an event before the loss. Its position is then invalid, although the epoch matches.
/// Owned by the journal. Callers must hold the journal's lock.
class SkippedRanges {
 public:
  void replace(LogRangesSkipped skipped) { skipped_ = std::move(skipped); }

  [[nodiscard]] bool contains(const Identity& position) const {
    const auto has = [number = position.number](const NumberRange& range) {
      return range.after < number && number < range.before;
    };
    return position.origin == skipped_.log && std::ranges::any_of(skipped_.ranges, has);
  }

 private:
  LogRangesSkipped skipped_;
};

}  // namespace sse::channel
