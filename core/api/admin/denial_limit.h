#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "sse/log.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::api {

/// Limits the `audit-denied` lines. Anybody can cause them, and a flood would fill the log's queue, which then drops
/// the lines of authorized requests too. Owned by the node's Refusals and used by all loops.
class DenialLimit {
 public:
  static constexpr Duration kPeriod{60'000};
  static constexpr std::size_t kMaxPerCaller = 60;  ///< per period, for an identity or an anonymous caller's address
  static constexpr std::size_t kMaxTotal = 600;     ///< per period, for all identities, and again for all addresses

  /// Creates the counter of omitted lines. Call it before the loops start. [control]
  void registerMetrics(Metrics& metrics);
  /// Returns true if this denial may be logged. Otherwise it is counted as omitted. [any]
  bool admit(const std::string& identity, const std::string& address);
  /// If the period has elapsed or `force` is true, logs how many lines were omitted and starts a new period. [any]
  void tick(Logger& log, Clock::time_point now, bool force);

 private:
  struct Counts {
    std::map<std::string, std::size_t> by_caller;
    std::size_t total = 0;
  };

  Counter* omitted_total_ = nullptr;
  std::mutex mutex_;
  Counts identities_;
  Counts addresses_;
  std::uint64_t omitted_ = 0;
  Clock::time_point period_end_;
};

}  // namespace sse::api
