#pragma once

#include <cstdint>
#include <string_view>

namespace sse {

/// The node's `latest.budget`, for storage that must reserve space for the saved copy of the current values. Values
/// that are already stored may exceed it, and must be kept. Published by: replica, before the first CopyWanted and
/// after each change. For: transports with a log.
struct ValueBudgetChanged {
  static constexpr std::string_view kTopic = "values.budget/1";
  std::uint64_t bytes = 0;
};

}  // namespace sse
