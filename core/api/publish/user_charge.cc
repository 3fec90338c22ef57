#include "api/publish/user_charge.h"

#include <algorithm>
#include <string_view>

#include "base/clock.h"

namespace sse::api {

std::uint64_t UserCharge::costOf(std::size_t bytes) { return std::max<std::uint64_t>(1, (bytes + kUnit - 1) / kUnit); }

std::uint64_t UserCharge::costOf(const channel::Entry& entry) {
  const auto channels = 1 + static_cast<std::uint64_t>(std::ranges::count(entry.moreChannels(), '\n'));
  return channels * costOf(entry.body().size());
}

std::optional<UserCharge::Rejection> UserCharge::raiseTo(std::uint64_t cost) {
  using enum access::UserRate::Outcome::Verdict;
  if (cost <= paid_) return std::nullopt;
  const auto outcome = parts_.rate.take(user_, cost, paid_, base::microseconds(parts_.loop.now()));
  if (outcome.verdict == Taken) {
    paid_ = cost;
    return std::nullopt;
  }
  const auto expected = "rate: expected at most " + std::to_string(outcome.limit) + " events ";
  if (outcome.verdict == OverBurst) {
    parts_.counters.limited_user_burst.add();
    return Rejection{{Code::TooLarge, expected + "at once (limits.user_burst), got " + std::to_string(cost) +
                                          ", counting each KiB as an event; send fewer or smaller events"},
                     {}};
  }
  if (!std::exchange(has_waited_, true)) parts_.counters.limited_user_rate.add();
  const auto seconds = std::to_string(outcome.seconds);
  Error error{Code::LimitReached,
              expected + "per second (limits.user_rate), counting each KiB as an event; retry in " + seconds + " s"};
  return Rejection{std::move(error), seconds};
}

void UserCharge::restart() {
  paid_ = 0;
  has_waited_ = false;
}

std::size_t UserCharge::maxText() const {
  constexpr std::string_view kEmptyLine = "data: \n";
  return (burst_ * kUnit / kEmptyLine.size()) - 1;
}

}  // namespace sse::api
