// Publishers that keep a window of requests in flight: to many channels, to nobody, to one subscriber.
#include <deque>

#include "bench/batch_publisher.h"
#include "bench/crowd.h"
#include "bench/rotation.h"
#include "bench/row.h"

namespace sse::bench {

RowResults publishOnly(const Servers& servers, const Sizes& sizes, size_t publishers, size_t window) {
  Poller poller;
  std::deque<Crowd> crowds;
  for (const auto& server : servers) crowds.emplace_back(poller, *server, publishers, publishers);
  return rotate(servers, sizes.seconds, {"acknowledged_per_s", "cpu_us_per_publish"}, [&](size_t at, double seconds) {
    const uint64_t before = crowds[at].answered();
    crowds[at].run(window, seconds);
    return crowds[at].answered() - before;
  });
}

namespace {

/// Publishes for at least `seconds`, and until every channel has had an event. A channel's first event can cost far
/// more than later ones: Mercure matches a new topic against all subscribers, and then caches the result.
void warmUpChannels(Crowd& crowd, size_t channels, size_t window, double seconds) {
  crowd.run(window, seconds);
  for (size_t channel = 0; channel < channels; ++channel) {
    while (crowd.nextOf(channel) == 0) crowd.run(window, seconds);
  }
}

/// Publishes with a window to channels of one subscriber each and waits for the last delivery.
RowResult publishAndDeliver(Server& server, size_t channels, size_t publishers, size_t window, double seconds) {
  Poller poller;
  Swarm swarm(poller, server.port());
  swarm.connect(channels, [&](size_t i) { return subscribeRequest(server.kind(), i); });
  Crowd crowd(poller, server, publishers, channels);
  warmUpChannels(crowd, channels, window, seconds / 4);
  swarm.await(crowd.answered());

  RowResult result;
  const uint64_t before = swarm.tally().received;
  Stopwatch watch(server);
  crowd.run(window, seconds);
  swarm.await(crowd.answered());
  watch.stop();
  swarm.close([&](size_t channel) { return crowd.nextOf(channel); });
  const auto delivered = static_cast<double>(swarm.tally().received - before);
  result.metrics["cpu_us_per_delivery"] = watch.serverCpu() * 1e6 / delivered;
  result.metrics["deliveries_per_s"] = delivered / watch.seconds();
  watch.report(result);
  result.tally = swarm.tally();
  return result;
}

}  // namespace

RowResult runMany(Server& server, const Sizes& sizes) {
  return publishAndDeliver(server, sizes.channels, 4, 16, sizes.seconds);
}
RowResults runPublishPipelined(const Servers& servers, const Sizes& sizes) {
  return publishOnly(servers, sizes, 4, 32);
}
RowResults runPublishSingly(const Servers& servers, const Sizes& sizes) { return publishOnly(servers, sizes, 32, 1); }
RowResults runPublishAlone(const Servers& servers, const Sizes& sizes) { return publishOnly(servers, sizes, 1, 1); }
/// Each event is on the disk before its publisher gets an answer.
RowResults runPublishStored(const Servers& servers, const Sizes& sizes) {
  Servers storing;
  for (const auto& server : servers) storing.push_back(storingWithFullLog(*server, kSmallLogBytes, 64));
  return publishOnly(storing, sizes, 64, 1);
}
RowResult runFlood(Server& server, const Sizes& sizes) { return publishAndDeliver(server, 1, 1, 64, sizes.seconds); }

}  // namespace sse::bench
