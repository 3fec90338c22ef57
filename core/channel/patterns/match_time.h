#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "match/pattern.h"

namespace sse::channel {

/// Limits the time for which slow patterns can delay other work. A plain value. [one thread at a time]
///
/// Nearly every match takes less than a microsecond, but `.*[0-7].{200}` takes a millisecond for each new long name. A
/// pattern counts as slow after two such matches, or after many moderately slow ones. Slow patterns share a budget of
/// 20 ms per *step*, such as one loop iteration, and are skipped once it is used up. Other patterns are always
/// evaluated.
class MatchTime {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// Tracks the time that one pattern has used recently, as a debt that decays.
  struct Account {
    Time paid_at = {};  ///< when the debt will have decayed to zero
  };

  /// Resets the budget if `step` has changed. `step` is any identifier, such as the time of a loop iteration.
  void enterStep(std::int64_t step) {
    if (std::exchange(step_, step) != step) of_slow_ = {};
  }

  /// Returns whether `pattern` matches the channel, or nullopt if the pattern is slow and the budget is used up.
  [[nodiscard]] std::optional<bool> tryMatch(const match::Pattern& pattern, Account& account,
                                             std::string_view channel) {
    if (!pattern.mayBeSlow()) return pattern.matches(channel);
    const auto began = Time::clock::now();
    if (!allows(account, began)) return std::nullopt;
    const bool fits = pattern.matches(channel);
    charge(account, began, Time::clock::now());
    return fits;
  }

  [[nodiscard]] bool allows(const Account& pattern, Time now) const {
    return !isSlow(pattern, now) || of_slow_ <= kOfStep;
  }

  void charge(Account& pattern, Time began, Time ended) {
    const Time::duration taken = ended - began;
    if (isSlow(pattern, began) || taken > kMaxOfOne) of_slow_ += std::min(taken, kOfStep / 10);
    const Time now = began - matching_;
    const auto paid_at = std::max(pattern.paid_at, now) + std::min(taken - kFree, kMaxOfOne) * kOwnPrice;
    pattern.paid_at = std::min(paid_at, now + 4 * kOwnDebt * kOwnPrice);
    matching_ += taken;
  }

 private:
  /// The time per match that is not charged. It allows for parsing a URL.
  static constexpr Time::duration kFree = std::chrono::microseconds(30);
  /// The maximum charge for one match. A single slow match proves nothing: it may be the pattern's first, or the thread
  /// may have been preempted.
  static constexpr Time::duration kMaxOfOne = std::chrono::microseconds(200);
  static constexpr Time::duration kOwnDebt = std::chrono::microseconds(300);
  static constexpr Time::duration kOfStep = std::chrono::milliseconds(20);
  /// How slowly a debt decays: 1 ms of matching takes this many milliseconds to pay off.
  static constexpr int kOwnPrice = 4000;

  [[nodiscard]] bool isSlow(const Account& pattern, Time now) const {
    return pattern.paid_at - (now - matching_) > kOwnDebt * kOwnPrice;
  }

  std::int64_t step_ = 0;
  Time::duration of_slow_ = {};  ///< time used by slow patterns in this step
  /// Total time spent matching. Debts do not decay during this time. Otherwise, with many slow patterns, each one's
  /// debt would decay while the others were being evaluated.
  Time::duration matching_ = {};
};

}  // namespace sse::channel
