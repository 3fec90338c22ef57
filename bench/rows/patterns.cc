// Measures the cost that pattern subscriptions add to a publish.
#include <string>

#include "bench/row.h"
#include "bench/swarm.h"
#include "bench/turns.h"

namespace sse::bench {

namespace {

constexpr size_t kPublishers = 32;

std::string reads(const std::string& pattern) {
  return "GET /subscribe?match=" + pattern + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n";
}

}  // namespace

RowResult runPatterns(Server& server, const Sizes& sizes) {
  const auto other = server.twin();
  Poller poller;
  Swarm swarm(poller, other->port());
  swarm.connect(sizes.channels, [](size_t i) { return reads("users/" + std::to_string(i) + "/*"); });
  RowResult result;
  {
    Turns base{server, Crowd(poller, server, kPublishers, kPublishers)};
    Turns mine{*other, Crowd(poller, *other, kPublishers, kPublishers)};
    takeTurns(base, mine, sizes.seconds);
    result.metrics["cpu_ratio"] = mine.cpuPerPublish() / base.cpuPerPublish();
  }
  {  // The node keeps matching events against `*` for a while after this stream closes, but delivers none.
    Swarm gone(poller, other->port());
    gone.connect(1, [](size_t) { return reads("*"); });
  }
  Turns base{server, Crowd(poller, server, kPublishers, kPublishers)};
  Turns mine{*other, Crowd(poller, *other, kPublishers, kPublishers)};
  takeTurns(base, mine, sizes.seconds);
  result.metrics["more_us_per_fitting"] = mine.cpuPerPublish() - base.cpuPerPublish();
  return result;
}

}  // namespace sse::bench
