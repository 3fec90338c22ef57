#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "channel/retention.h"

namespace sse::channel {

/// Implements one call of Retention::sweep, which removes whatever has expired or exceeds a limit. It exists only
/// during that call, under the journal's lock. Each function performs at most `max` steps and returns how many it
/// performed.
class Retention::Sweep {
 public:
  Sweep(Retention& owner, std::int64_t now_us) : owner_(owner), store_(owner.store_), now_us_(now_us) {}

  std::size_t advance(std::size_t max);

 private:
  std::size_t sweepSwollen(std::size_t max);
  std::size_t sweepEphemeral(std::size_t max);
  std::size_t sweepOld(std::size_t max);
  std::size_t sweepByPolicy(std::size_t max);
  std::size_t sweepRun(StoredLog& log, std::size_t max);
  std::size_t sweepIdle(std::size_t max);
  std::size_t sweepState(std::size_t max);
  std::size_t sweepForMemory(std::size_t max);
  [[nodiscard]] bool outlives(const StoredLog& log) const;

  Retention& owner_;
  Store& store_;
  const std::int64_t now_us_;
};

/// A channel without readers is kept at least this long, regardless of the history settings, so that the node still
/// knows up to which position its events were evicted.
inline constexpr std::int64_t kMinIdleUs = 60'000'000;
/// The events of an ended run are kept at least this long, unless its writer has set a TTL.
inline constexpr std::int64_t kMinTtlMs = 600'000;

/// Returns true for an event that was sent to a single live stream at least a minute ago. A stream can miss it only if
/// it has been lagging ever since, which the stream detects through `StoredLog::silentFloor`.
inline bool missedByNobody(const Entry& entry, std::int64_t now_us) {
  return entry.ephemeral() && entry.appendedAt() + kMinIdleUs <= now_us;
}

/// Returns how long the events of an ended run are retained, in microseconds.
inline std::int64_t ttlOf(const StoredLog& log, const Policies& policies) {
  const std::int64_t named = log.run()->ttl_ms;
  return 1000 * (named != 0 ? named : std::max(policies.ofName(log).age_ms, kMinTtlMs));
}

}  // namespace sse::channel
