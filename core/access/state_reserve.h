#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_map>

#include "sse/loop.h"

namespace sse::access {

/// Rations the last eighth of `grow.state_budget`, the memory limit for the state of runs and Durable Streams, so that
/// a publisher that has filled the rest cannot lock out the others. Each publisher may add about a sixteenth of this
/// reserve per day. Shared by all loops and guarded by one mutex.
///
/// For example, one tenant's Durable Streams use 224 MiB of a 256 MiB budget. That tenant can create 1,024 more streams
/// today, and so can every other tenant.
class StateReserve {
 public:
  /// `budget` is the whole of `grow.state_budget`, in bytes. [any]
  void set(std::size_t budget);
  /// Returns true if the publisher `who` may add one more run, Durable Stream, fork of such a stream or producer, and
  /// charges it to the publisher's daily share. `who` is the publisher's identity or address, as encoded by
  /// RateLimit. [any]
  [[nodiscard]] bool admit(const std::string& who, Clock::time_point now);

 private:
  std::mutex mutex_;
  std::size_t share_ = 1;
  std::unordered_map<std::string, std::size_t> admitted_;  ///< requests per publisher since `day_began_`
  Clock::time_point day_began_;
};

}  // namespace sse::access
