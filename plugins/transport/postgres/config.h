#pragma once

#include <cstdint>

#include "sse/loop.h"

namespace sse::postgres::transport {

/// The newest `sse_log_meta.format` that this version supports.
inline constexpr std::int64_t kFormat = 1;

/// The options that need a restart to change.
struct LogConfig {
  Duration timeout{};
  Duration max_age{};
  std::uint64_t max_bytes = 0;
};

}  // namespace sse::postgres::transport
