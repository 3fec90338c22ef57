#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <utility>

#include "sse/loop.h"

namespace sse::postgres::transport {

/// Spaces out appends or feed reads under load, because a call costs the server as much as dozens of events. A call
/// that carried several items shows that they arrive faster than calls complete. A publisher that waits for each
/// response is therefore not slowed down. [control]
class Pacer {
 public:
  Pacer(Loop& loop, std::function<void()> resume) : loop_(loop), resume_(std::move(resume)) {}

  [[nodiscard]] bool isPaused() const { return pause_.active(); }
  void started() { started_at_ = loop_.now(); }
  /// May start a pause, after which `resume` is called. A call that was limited by its size starts none.
  void finished(std::size_t items, bool was_full) {
    const auto remaining = std::chrono::ceil<Duration>(started_at_ + kInterval - loop_.now());
    if (items < 2 || was_full || remaining <= Duration(0)) return;
    pause_ = loop_.after(remaining, [this] {
      pause_.cancel();
      resume_();
    });
  }

 private:
  static constexpr Duration kInterval{10};

  Loop& loop_;
  const std::function<void()> resume_;
  Clock::time_point started_at_;
  Registration pause_;
};

}  // namespace sse::postgres::transport
