#pragma once

#include <cstddef>

namespace sse::base {

/// Prefetches the whole object into the CPU cache. [any]
template <typename Object>
[[gnu::always_inline]] inline void prefetch(const Object* object) {
  constexpr std::size_t kCacheLine = 64;
  const auto* bytes = reinterpret_cast<const char*>(object);
  for (std::size_t at = 0; at < sizeof(Object); at += kCacheLine) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + sizeof(Object) - 1);
  // Without this, GCC concludes that a function that only prefetches has no effect, and removes calls to it.
  asm volatile("");
}

}  // namespace sse::base
