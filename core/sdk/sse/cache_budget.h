#pragma once

#include <cstdint>
#include <string_view>

namespace sse {

/// The memory that one cache of a plugin may use, which is a share of the node's memory limit. A cache that is already
/// larger must evict entries. Published by: kernel, soon after the plugins have started and after each change.
/// For: plugins that cache something for each user, such as verified credentials.
struct CacheBudgetChanged {
  static constexpr std::string_view kTopic = "memory.cache-budget/1";
  std::uint64_t bytes = 0;
};

/// The same for a table that is costly to shrink, such as an index. Its share is larger until memory becomes scarce.
/// Published by: kernel, right after the plugins have started and after each change. For: transports.
struct TableBudgetChanged {
  static constexpr std::string_view kTopic = "memory.table-budget/1";
  std::uint64_t bytes = 0;
};

}  // namespace sse
