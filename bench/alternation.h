#pragma once
// Alternates between workloads that each use several processes, so that other load on the machine affects all of them.
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "bench/row.h"

namespace sse::bench {

/// The resources that the processes of a workload have used since they started.
struct Usage {
  double nodes_us = 0;       ///< CPU time of all nodes
  double control_us = 0;     ///< CPU time of a node's control thread, averaged over the nodes
  double redis_us = 0;       ///< CPU time of the Redis server
  double written_bytes = 0;  ///< bytes that the nodes have passed to write calls
};

/// One side of a comparison. Its metrics are added to `result`, with `prefix` before their names.
struct Contender {
  std::function<uint64_t()> turn;  ///< publishes some events, waits for them, and returns their number
  std::function<Usage()> usage;
  RowResult* result;
  std::string prefix;
};

/// A contender has finished when its turns have taken `seconds` or published `events`.
struct Quota {
  double seconds;
  uint64_t events = std::numeric_limits<uint64_t>::max();
};

/// After one warm-up turn each, always runs the contender that has used the least of its quota. Reports `per_s`, and
/// for each event `nodes_us`, `control_us`, `redis_us`, `total_us` and `written_bytes`. Resources are counted from the
/// first turn to the last, so background work between a contender's turns is included.
void alternate(const std::vector<Contender>& contenders, const Quota& quota);

}  // namespace sse::bench
