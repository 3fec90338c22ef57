#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace sse::disk {

/// The node's latest CacheBudgetChanged and TableBudgetChanged. The plugin updates them, and an EventFile reads them on
/// a worker thread, also while the file is being opened. [any]
struct MemoryLimits {
  std::atomic<std::size_t> cache_bytes = SIZE_MAX;  ///< for SQLite's page cache
  std::atomic<std::size_t> table_bytes = SIZE_MAX;  ///< for the idempotency keys, and again for the channel index
};

}  // namespace sse::disk
