#include "bench/run_clients.h"

#include <array>
#include <cstdio>
#include <stdexcept>
#include <string>

#include "bench/dialect.h"

namespace sse::bench {

RunClients::RunClients(const std::vector<uint16_t>& ports, size_t runs) {
  const size_t nodes = ports.size();
  for (size_t node = 0; node < nodes; ++node) {
    auto& subscribers = subscribers_.emplace_back(poller_, ports[(node + 1) % nodes]);
    subscribers.connect(runs / nodes, [&](size_t i) { return subscribeRequest(i * nodes + node); });
  }
  for (size_t channel = 0; channel < runs / nodes * nodes; ++channel) {
    auto& writer = writers_.emplace_back(poller_, ports[channel % nodes]);
    writer.send("PUT /publish/" + std::to_string(channel) +
                    " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: "
                    "chunked\r\n\r\n",
                0);
  }
}

uint64_t RunClients::round(size_t chunks) {
  std::string lines;
  for (size_t i = 0; i < chunks; ++i) lines.append(dataOf(sent_++, kChunkBytes)).append("\n");
  std::array<char, 24> size{};
  std::snprintf(size.data(), size.size(), "%zx\r\n", lines.size());
  const std::string http_chunk = size.data() + lines + "\r\n";
  for (auto& writer : writers_) writer.send(http_chunk, 0);
  for (auto& subscribers : subscribers_) {
    if (!subscribers.await(sent_ * subscribers.size()) || subscribers.tally().wrong() > 0) {
      throw std::runtime_error("chunks were lost, duplicated or out of order");
    }
  }
  return chunks * writers_.size();
}

}  // namespace sse::bench
