// Benchmarks Durable Streams servers: appends to one or many streams, in memory and on disk, and live SSE readers.
#include <deque>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/batch_publisher.h"
#include "bench/rotation.h"
#include "bench/row.h"
#include "bench/side.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kStreams = 64;
constexpr size_t kAppendBytes = 64;
constexpr int kCreateSeconds = 10;

RowResults readLive(const Servers& servers, const Sizes& sizes) {
  Poller poller;
  std::deque<Swarm> swarms;
  std::deque<Side<Swarm>> sides;
  for (const auto& server : servers) {
    auto& swarm = swarms.emplace_back(poller, server->port());
    swarm.connect(sizes.readers, [&](size_t) { return subscribeRequest(server->kind(), 0); });
    sides.emplace_back(*server, swarm);
  }
  for (auto& side : sides) side.publisher.emplace(poller, side.server.port());
  auto results = rotate(servers, sizes.seconds, {"events_per_s", "cpu_us_per_event"}, [&](size_t at, double seconds) {
    const uint64_t before = sides[at].events;
    sides[at].measure(PublishRequests(servers[at]->kind(), kAppendBytes), seconds);
    return sides[at].events - before;
  });
  for (size_t at = 0; at < servers.size(); ++at) {
    swarms[at].close(sides[at].sequence);
    results[at].tally = swarms[at].tally();
  }
  return results;
}

}  // namespace

void createDurableStreams(const Server& server, size_t count) {
  for (size_t stream = 0; stream < count; ++stream) {
    const std::string response = askOnce(server.port(), createRequest(stream), kCreateSeconds);
    if (!response.starts_with("HTTP/1.1 201")) throw std::runtime_error("create: expected 201, got: " + response);
  }
}

RowResults runDurable(const Servers& servers, const Sizes& sizes) {
  RowResults results(servers.size());
  const auto add = [&results](const std::string& prefix, const RowResults& parts) {
    for (size_t at = 0; at < parts.size(); ++at) {
      for (const auto& [name, value] : parts[at].metrics) results[at].metrics[prefix + name] = value;
    }
  };
  for (const auto& server : servers) createDurableStreams(*server, kStreams);
  const RowResults live = readLive(servers, sizes);  // before the appends below make the stream long
  add("live_", live);
  for (size_t at = 0; at < live.size(); ++at) results[at].tally = live[at].tally;
  add("many_", publishOnly(servers, sizes, kStreams, 1));
  add("one_", publishOnly(servers, sizes, 1, 1));

  Servers storing;
  for (const auto& server : servers) {
    server->process().hold();
    createDurableStreams(*storing.emplace_back(storingWithFullLog(*server, kSmallLogBytes, kStreams)), kStreams);
  }
  add("stored_", publishOnly(storing, sizes, kStreams, 1));
  return results;
}

}  // namespace sse::bench
