#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

namespace sse::access {

/// Implements `limits.user_rate` with a token bucket for each end user. Unlike in RateLimit, a bucket cannot be
/// overdrawn. Full buckets are dropped, so only users who have published recently take memory. Shared by all loops, and
/// guarded by one mutex. All methods: [any]
class UserRate {
 public:
  struct Config {
    std::uint64_t per_second = 0;                    ///< tokens added per second; 0 turns the limit off
    std::uint64_t burst = 0;                         ///< the size of a bucket
    std::set<std::string, std::less<>> exempt = {};  ///< identities that are not limited
  };
  struct Outcome {
    enum class Verdict : std::uint8_t { Taken, Wait, OverBurst };
    Verdict verdict = Verdict::Taken;
    std::uint64_t limit = 0;    ///< the rate for Wait, and the burst for OverBurst
    std::uint64_t seconds = 0;  ///< for Wait: the time until the bucket holds the whole cost, rounded up
  };

  /// Changes the limit. Users keep the tokens that they have, up to the new burst.
  void set(Config config);
  /// Returns true if the limit is on. It takes no lock.
  [[nodiscard]] bool enabled() const { return burst() != 0; }
  /// Returns the size of a bucket, or 0 if the limit is off.
  [[nodiscard]] std::uint64_t burst() const { return burst_.load(std::memory_order_relaxed); }
  /// Anonymous clients, whose `identity` is empty, are never exempt.
  [[nodiscard]] bool isExempt(std::string_view identity) const;
  /// Takes `cost - paid` tokens from the bucket of `user`, or none. `user` is a name as RateLimit encodes it.
  [[nodiscard]] Outcome take(const std::string& user, std::uint64_t cost, std::uint64_t paid, std::int64_t now_us);
  /// Returns the number of buckets in memory.
  [[nodiscard]] std::size_t size() const;

 private:
  struct Bucket {
    double tokens = 0;
    std::int64_t at_us = 0;
  };
  [[nodiscard]] double tokensAt(const Bucket& bucket, std::int64_t now_us) const;
  void dropFullBuckets(std::int64_t now_us);

  std::atomic<std::uint64_t> burst_{0};
  mutable std::mutex mutex_;
  Config config_;
  std::unordered_map<std::string, Bucket> buckets_;
  std::int64_t next_sweep_us_ = 0;
};

}  // namespace sse::access
