#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "sse/loop.h"

namespace sse::channel {

/// Limits how long one read of the ValueTable matches patterns while it holds the journal's lock. Counting matches is
/// not enough, because a URL pattern on a long name takes a hundred times as long as a wildcard on a short one. A
/// local variable of that read. Short reads never look at the clock.
class SearchTime {
 public:
  static constexpr std::chrono::microseconds kMax{1000};

  /// Records that `steps` names were examined or patterns matched.
  void spend(std::size_t steps) {
    steps_ += steps;
    if (steps_ < next_check_) return;
    next_check_ = steps_ + kStepsPerCheck;
    const auto now = Clock::now();
    if (!deadline_) deadline_ = now + kMax;
    over_ = now >= *deadline_;
  }
  [[nodiscard]] bool isOver() const { return over_; }
  [[nodiscard]] std::size_t steps() const { return steps_; }
  /// Returns the time since the clock was first checked, or zero if it never was.
  [[nodiscard]] Clock::duration elapsed() const {
    return deadline_ ? Clock::now() - (*deadline_ - kMax) : Clock::duration();
  }

 private:
  static constexpr std::size_t kStepsPerCheck = 64;

  std::size_t steps_ = 0;
  std::size_t next_check_ = kStepsPerCheck;
  std::optional<Clock::time_point> deadline_;
  bool over_ = false;
};

}  // namespace sse::channel
