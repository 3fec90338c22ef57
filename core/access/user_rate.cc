#include "access/user_rate.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace sse::access {

void UserRate::set(Config config) {
  const std::lock_guard lock(mutex_);
  config_ = std::move(config);
  burst_.store(config_.per_second == 0 ? 0 : config_.burst, std::memory_order_relaxed);
  if (!enabled()) buckets_.clear();
}

bool UserRate::isExempt(std::string_view identity) const {
  const std::lock_guard lock(mutex_);
  return !identity.empty() && config_.exempt.contains(identity);
}

UserRate::Outcome UserRate::take(const std::string& user, std::uint64_t cost, std::uint64_t paid, std::int64_t now_us) {
  const std::lock_guard lock(mutex_);
  if (!enabled()) return {};
  if (cost > config_.burst) return {Outcome::Verdict::OverBurst, config_.burst};
  dropFullBuckets(now_us);
  auto& bucket = buckets_.try_emplace(user, Bucket{static_cast<double>(config_.burst), now_us}).first->second;
  bucket = {tokensAt(bucket, now_us), std::max(bucket.at_us, now_us)};
  const auto due = static_cast<double>(cost - paid);
  if (due <= bucket.tokens) {
    bucket.tokens -= due;
    return {};
  }
  // A retry is a new request, which has paid nothing yet.
  const double seconds = (static_cast<double>(cost) - bucket.tokens) / static_cast<double>(config_.per_second);
  return {Outcome::Verdict::Wait, config_.per_second, static_cast<std::uint64_t>(std::ceil(seconds))};
}

std::size_t UserRate::size() const {
  const std::lock_guard lock(mutex_);
  return buckets_.size();
}

double UserRate::tokensAt(const Bucket& bucket, std::int64_t now_us) const {
  // Each loop reads the clock once per iteration, so `now_us` can be earlier than another loop's last call.
  const auto elapsed_us = static_cast<double>(std::max<std::int64_t>(0, now_us - bucket.at_us));
  const double added = elapsed_us * static_cast<double>(config_.per_second) / 1e6;
  return std::min(static_cast<double>(config_.burst), bucket.tokens + added);
}

void UserRate::dropFullBuckets(std::int64_t now_us) {
  constexpr std::int64_t kSweepIntervalUs = 1'000'000;
  if (now_us < next_sweep_us_) return;
  next_sweep_us_ = now_us + kSweepIntervalUs;
  const auto full = static_cast<double>(config_.burst);
  std::erase_if(buckets_, [&](const auto& item) { return tokensAt(item.second, now_us) >= full; });
}

}  // namespace sse::access
