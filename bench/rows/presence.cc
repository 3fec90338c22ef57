// Measures the cost of tracking presence across two nodes.
#include <unistd.h>

#include "bench/h2_swarm.h"
#include "bench/row.h"
#include "bench/scrape.h"

namespace sse::bench {

namespace {

constexpr size_t kStreams = 200;  ///< streams per connection, all on the same channel
constexpr useconds_t kSettleUs = 500'000;

/// Returns the node's CPU time in microseconds, from opening the streams until all nodes know of them.
double cpuOfJoins(Server& server, size_t connections, const Server* other) {
  Poller poller;
  H2Swarm swarm(poller, server.port());
  const int64_t before = server.process().cpuNs();
  swarm.connect(connections, kStreams, [](size_t reader) { return "/subscribe/" + std::to_string(reader / kStreams); });
  if (other != nullptr) awaitMetric(other->healthPort(), "sse_presence_clients", static_cast<double>(swarm.size()));
  usleep(kSettleUs);
  return static_cast<double>(server.process().cpuNs() - before) / 1e3;
}

}  // namespace

RowResult runPresence(Server& server, const Sizes& sizes) {
  const size_t connections = sizes.http2 / 2;
  const auto members = static_cast<double>(connections * kStreams);
  const auto host = server.telling();
  const auto other = host->follower();
  awaitMetric(host->healthPort(), "sse_relay_links", 1);
  const double bytes = static_cast<double>(other->process().anonymousBytes());
  const int64_t cpu = other->process().cpuNs();
  RowResult result;
  const double plain = cpuOfJoins(server, connections, nullptr);
  const double with_presence = cpuOfJoins(*host, connections, other.get());
  result.metrics["cpu_us_per_join"] = (with_presence - plain) / members;
  result.metrics["cpu_us_elsewhere"] = static_cast<double>(other->process().cpuNs() - cpu) / 1e3 / members;
  result.metrics["bytes_elsewhere"] = (static_cast<double>(other->process().anonymousBytes()) - bytes) / members;
  return result;
}

}  // namespace sse::bench
