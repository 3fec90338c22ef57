#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "channel/retention.h"

namespace sse::channel {

/// One call of Retention::sweep: removes what time, or a lack of room, has made due. It lives for that call, under the
/// journal's lock. Each function does at most `max` steps, and returns their number.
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
  [[nodiscard]] bool outlives(const StoredLog& log) const;

  Retention& owner_;
  Store& store_;
  const std::int64_t now_us_;
};

/// A channel without readers keeps its floor at least this long, whatever the history.
inline constexpr std::int64_t kLeastIdleUs = 60'000'000;
/// An ended channel is kept at least this long, unless its writer has named a time.
inline constexpr std::int64_t kLeastTtlMs = 600'000;

/// An event for one live stream only is missed by nobody after a minute, except by a stream that has been behind ever
/// since. Such a stream finds `StoredLog::silentFloor`.
inline bool missedByNobody(const Entry& entry, std::int64_t now_us) {
  return entry.ephemeral() && entry.appendedAt() + kLeastIdleUs <= now_us;
}

/// How long the events of an ended run stay, in microseconds.
inline std::int64_t ttlOf(const StoredLog& log, const Policies& policies) {
  const std::int64_t named = log.run()->ttl_ms;
  return 1000 * (named != 0 ? named : std::max(policies.ofName(log).age_ms, kLeastTtlMs));
}

}  // namespace sse::channel
