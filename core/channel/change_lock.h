#pragma once

#include <bit>
#include <cstdint>
#include <functional>

#include "channel/parts.h"

namespace sse::channel {

/// Holds the journal's lock during a change. The destructor unlocks first, then wakes loops and frees removed entries.
class SSE_THREAD_SAFETY(scoped_lockable) ChangeLock {
 public:
  using Wake = std::function<void(unsigned loop)>;

  ChangeLock(Parts& parts, const Wake& wake) SSE_ACQUIRE(parts.mutex) : parts_(parts), wake_(wake) {
    parts.mutex.lock();
  }
  ~ChangeLock() SSE_RELEASE() {
    const auto removed = parts_.store.takeRemoved();
    std::uint64_t to_wake = parts_.wakes.takeToWake();
    parts_.mutex.unlock();
    for (; to_wake != 0; to_wake &= to_wake - 1) wake_(static_cast<unsigned>(std::countr_zero(to_wake)));
  }
  ChangeLock(const ChangeLock&) = delete;
  ChangeLock& operator=(const ChangeLock&) = delete;

 private:
  Parts& parts_;
  const Wake& wake_;
};

}  // namespace sse::channel
