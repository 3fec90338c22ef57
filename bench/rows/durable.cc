// Servers of Durable Streams: appends to one stream and to many, in memory and on the disk, and live readers by SSE.
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/row.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kStreams = 64;
constexpr size_t kAppendBytes = 64;
constexpr int kCreateSeconds = 10;

void createStreams(const Server& server) {
  for (size_t stream = 0; stream < kStreams; ++stream) {
    const std::string answer = askOnce(server.port(), createRequest(stream), kCreateSeconds);
    if (!answer.starts_with("HTTP/1.1 201")) throw std::runtime_error("create: expected 201, got: " + answer);
  }
}

RowResult readLive(Server& server, Sizes sizes) {
  sizes.fanout = sizes.readers;
  Sizes warm_up = sizes;  // for a server that compiles its code while it runs
  warm_up.seconds /= 4;
  if (fanOut(server, warm_up, kAppendBytes, 1).tally.wrong() > 0) {
    throw std::runtime_error("appends were lost, repeated or out of order");
  }
  std::vector<uint32_t> latencies;
  RowResult result = fanOut(server, sizes, kAppendBytes, 1, &latencies);
  result.metrics["p50_us"] = percentile(latencies, 0.5);
  result.metrics["p99_us"] = percentile(latencies, 0.99);
  return result;
}

}  // namespace

RowResult runDurable(Server& server, const Sizes& sizes) {
  RowResult result;
  const auto add = [&result](const std::string& prefix, const RowResult& part) {
    for (const auto& [name, value] : part.metrics) result.metrics[prefix + name] = value;
  };
  createStreams(server);
  const RowResult live = readLive(server, sizes);  // first, while the stream is short
  add("live_", live);
  result.tally = live.tally;
  add("many_", publishOnly(server, sizes, kStreams, 1));
  add("one_", publishOnly(server, sizes, 1, 1));

  const auto storing = server.storing();
  createStreams(*storing);
  add("stored_", publishOnly(*storing, sizes, kStreams, 1));
  return result;
}

}  // namespace sse::bench
