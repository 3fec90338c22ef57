#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "bench/poller.h"
#include "bench/publisher.h"
#include "bench/swarm.h"

namespace sse::bench {

inline constexpr size_t kChunkBytes = 150;

/// The writers and subscribers of concurrent runs. Each run is one open PUT, and its subscriber uses the next node.
class RunClients {
 public:
  /// `runs` is rounded down to a multiple of the number of nodes.
  RunClients(const std::vector<uint16_t>& ports, size_t runs);

  /// Every writer sends `chunks` chunks in one write. Waits until all have been delivered, and returns their number.
  /// Throws std::runtime_error if a chunk is lost, duplicated or out of order.
  uint64_t round(size_t chunks);

 private:
  Poller poller_;
  std::deque<Swarm> subscribers_;
  std::deque<Publisher> writers_;
  uint64_t sent_ = 0;
};

}  // namespace sse::bench
