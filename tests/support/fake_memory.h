#pragma once

#include <atomic>
#include <cstddef>

#include "memory/budget.h"
#include "sse/conformance/fake_metrics.h"

namespace sse::test {

inline constexpr std::size_t kMiB = 1 << 20;

/// A memory budget whose resident memory the test sets.
struct FakeMemory {
  explicit FakeMemory(std::size_t limit = 16'000 * kMiB, std::size_t loops = 1)
      : budget({metrics, limit, loops, [this] { return resident.load(); }}) {}

  void fillTo(std::size_t percent) {
    resident = memory::percentOf(budget.limit(), percent);
    budget.sample();
  }

  conformance::FakeMetrics metrics;
  std::atomic<std::size_t> resident{0};
  memory::Budget budget;
};

}  // namespace sse::test
