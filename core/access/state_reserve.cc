#include "access/state_reserve.h"

#include <algorithm>
#include <chrono>

namespace sse::access {

void StateReserve::set(std::size_t budget) {
  constexpr std::size_t kBytesOfOne = 2 << 10;
  const std::lock_guard lock(mutex_);
  share_ = std::max<std::size_t>(2, budget / 8 / 16 / kBytesOfOne);
}

bool StateReserve::admit(const std::string& who, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (admitted_.empty() || now - day_began_ >= std::chrono::hours(24)) {
    admitted_.clear();
    day_began_ = now;
  }
  return ++admitted_[who] <= share_;
}

}  // namespace sse::access
