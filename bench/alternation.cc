#include "bench/alternation.h"

#include <algorithm>
#include <random>
#include <unistd.h>

#include "bench/sockets.h"

namespace sse::bench {

namespace {

/// Time for the other nodes to read the last events, and for the storage to evict old ones.
constexpr useconds_t kSettleUs = 100'000;

struct Progress {
  const Contender* contender;
  Usage before;
  double seconds = 0;
  double events = 0;
};

void report(const Progress& progress) {
  const Contender& contender = *progress.contender;
  const Usage after = contender.usage();
  const auto add = [&](const char* name, double used) {
    if (used > 0) contender.result->metrics[contender.prefix + name] = used / progress.events;
  };
  const double nodes_us = after.nodes_us - progress.before.nodes_us;
  const double redis_us = after.redis_us - progress.before.redis_us;
  add("nodes_us", nodes_us);
  add("redis_us", redis_us);
  add("total_us", nodes_us + redis_us);
  add("control_us", after.control_us - progress.before.control_us);
  add("written_bytes", after.written_bytes - progress.before.written_bytes);
  contender.result->metrics[contender.prefix + "per_s"] = progress.events / progress.seconds;
}

}  // namespace

void alternate(const std::vector<Contender>& contenders, const Quota& quota) {
  for (const Contender& contender : contenders) contender.turn();
  usleep(kSettleUs);
  std::vector<Progress> all;
  all.reserve(contenders.size());
  for (const Contender& contender : contenders) all.push_back({&contender, contender.usage()});
  const auto used_share = [&](const Progress& progress) {
    return std::max(progress.seconds / quota.seconds, progress.events / static_cast<double>(quota.events));
  };
  std::minstd_rand random;
  for (;;) {
    // Break ties randomly. A fixed order would favor a contender that always runs after a similar one, which has just
    // warmed the caches.
    std::ranges::shuffle(all, random);
    Progress& next = *std::ranges::min_element(all, {}, used_share);
    if (used_share(next) >= 1) break;
    const int64_t started = nowNs();
    next.events += static_cast<double>(next.contender->turn());
    next.seconds += static_cast<double>(nowNs() - started) / 1e9;
  }
  usleep(kSettleUs);
  for (const Progress& progress : all) report(progress);
}

}  // namespace sse::bench
