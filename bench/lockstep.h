#pragma once
// Alternates between workloads that together need more file descriptors than one process may open.
#include <cstddef>
#include <functional>

#include "bench/row.h"

namespace sse::bench {

/// Ends the caller's turn, and returns when its next turn starts.
using Yield = std::function<void()>;
using LockstepWork = std::function<RowResult(size_t index, const Yield& yield)>;

/// Runs `work` in `count` child processes, only one of which runs at a time. In each round, every child gets one turn,
/// in random order. Throws std::runtime_error if a child fails.
RowResults runInLockstep(size_t count, const LockstepWork& work);

}  // namespace sse::bench
