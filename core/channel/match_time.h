#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

#include "match/pattern.h"

namespace sse::channel {

/// Rations the time that slow patterns take while others wait. A plain value. [one thread at a time]
///
/// Nearly every match takes less than a microsecond. But `.*[0-7].{200}` takes a millisecond for each new long name. A
/// pattern is slow after two such matches, or many that are a little slow. Slow patterns share 20 ms at once, and a
/// quarter of the time in the long run. Beyond that they are not matched. Other patterns always are.
class MatchTime {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// What one pattern has taken lately.
  struct Account {
    Time paid_at = {};  ///< when its debt will be forgiven
  };

  /// Whether `pattern` fits the channel; nothing if there is no time for it.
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
    return !isSlow(pattern, now) || all_slow_.paid_at - now <= kSharedDebt * kSharedPrice;
  }

  void charge(Account& pattern, Time began, Time ended) {
    const Time::duration taken = ended - began;
    if (isSlow(pattern, began)) all_slow_.paid_at = std::max(all_slow_.paid_at, began) + taken * kSharedPrice;
    const auto paid_at = std::max(pattern.paid_at, began) + std::min(taken - kFree, kMostOfOne) * kOwnPrice;
    pattern.paid_at = std::min(paid_at, began + 4 * kOwnDebt * kOwnPrice);
  }

 private:
  static constexpr Time::duration kFree = std::chrono::microseconds(5);  ///< of each match
  /// One match alone proves nothing: it may be the first, or the system has stopped the thread.
  static constexpr Time::duration kMostOfOne = std::chrono::microseconds(200);
  static constexpr Time::duration kOwnDebt = std::chrono::microseconds(300);
  static constexpr Time::duration kSharedDebt = std::chrono::milliseconds(20);
  /// A debt is forgiven in so many times its length.
  static constexpr int kOwnPrice = 4000;
  static constexpr int kSharedPrice = 4;

  static bool isSlow(const Account& pattern, Time now) { return pattern.paid_at - now > kOwnDebt * kOwnPrice; }

  Account all_slow_;
};

}  // namespace sse::channel
