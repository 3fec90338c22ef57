#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "sse/log_status.h"

namespace sse::channel {

/// The event numbers that the event log has skipped after it may have lost its newest events. A matching epoch does not
/// prove that a client's position is valid: the client may have received one of those events. Owned by the journal.
/// Callers must hold the journal's lock.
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
