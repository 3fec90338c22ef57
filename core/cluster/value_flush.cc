#include "cluster/value_flush.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace sse::cluster {

ValueFlush::ValueFlush(Bus& bus, Loop& loop)
    : loop_(loop), reports_(bus.subscribe<ValueHandoverChanged>([this](const ValueHandoverChanged& message) {
        state_ = message;
        if (done_) restartTimer();
      })) {}

void ValueFlush::begin(Duration stall_timeout, std::function<void()> done) {
  stall_timeout_ = stall_timeout;
  deadline_ = loop_.now() + std::max(kMaxWait, stall_timeout);
  done_ = std::move(done);
  restartTimer();
}

void ValueFlush::cancel() {
  done_ = nullptr;
  timer_.cancel();
}

void ValueFlush::restartTimer() {
  const auto left = std::chrono::ceil<Duration>(deadline_ - loop_.now());
  const auto delay = state_.pending ? std::clamp(left, Duration(0), stall_timeout_) : Duration(0);
  timer_ = loop_.after(delay, [this] { std::exchange(done_, nullptr)(); });
}

}  // namespace sse::cluster
