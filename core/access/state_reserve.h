#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_map>

#include "sse/loop.h"

namespace sse::access {

/// Shares out the last eighth of `grow.state_budget`, so that a publisher who has filled the rest shuts out nobody
/// else. Each may add about a sixteenth of it in a day. Shared by all loops, one mutex.
///
/// Example: of 256 MiB, one tenant's streams take 224. It gets 1,024 more today, and so does each other tenant.
class StateReserve {
 public:
  /// `budget`: the whole of `grow.state_budget`. [any]
  void set(std::size_t budget);
  /// Whether `who`, a name as RateLimit gives it, may add one more run, stream, fork or producer. That counts. [any]
  [[nodiscard]] bool admit(const std::string& who, Clock::time_point now);

 private:
  std::mutex mutex_;
  std::size_t share_ = 1;
  std::unordered_map<std::string, std::size_t> admitted_;  ///< since `day_began_`
  Clock::time_point day_began_;
};

}  // namespace sse::access
