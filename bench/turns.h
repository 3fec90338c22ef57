#pragma once
// Alternates between the publishers of two nodes, so that background load affects both equally.
#include <cstddef>
#include <cstdint>

#include "bench/crowd.h"
#include "bench/row.h"

namespace sse::bench {

/// The publishers of one node, and the accumulated cost of their publishes.
struct Turns {
  Server& server;
  Crowd crowd;
  double cpu = 0;
  double seconds = 0;
  uint64_t published = 0;

  void run(double length) {
    const uint64_t before = crowd.answered();
    Stopwatch watch(server);
    crowd.run(1, length);
    watch.stop();
    cpu += watch.serverCpu();
    seconds += watch.seconds();
    published += crowd.answered() - before;
  }
  double cpuPerPublish() const { return cpu * 1e6 / static_cast<double>(published); }
  double rate() const { return static_cast<double>(published) / seconds; }
};

/// Gives each node one warm-up turn, then four measured turns that add up to `seconds` per node.
inline void takeTurns(Turns& base, Turns& mine, double seconds) {
  constexpr size_t kTurns = 4;
  base.crowd.run(1, seconds / kTurns);
  mine.crowd.run(1, seconds / kTurns);
  for (size_t turn = 0; turn < kTurns; ++turn) {
    base.run(seconds / kTurns);
    mine.run(seconds / kTurns);
  }
}

}  // namespace sse::bench
