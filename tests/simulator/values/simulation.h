#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "simulator/values/readers.h"

namespace sse::simulator::values {

/// One seeded simulation of current values on a persistent transport. Three real replicas share a simulated storage
/// server. Each of several episodes mixes publishes and readers with a random selection of faults, then lets the
/// cluster recover and has the Checker examine it. The same seed always gives the same simulation.
class Simulation {
 public:
  enum class Layout : std::uint8_t {
    SameGroups,
    DisjointGroups,     ///< some nodes have only one of two groups
    OverlappingGroups,  ///< as during a rolling change of a group's `match`
  };

  Simulation(Layout layout, std::uint64_t seed, bool tracing, Checker::Tally& tally);

  /// Returns the first violated guarantee, or an empty string.
  std::string run();

 private:
  enum class Fault : std::uint8_t { Trim, Kill, Cut, Stall, Full, Wait, DeleteCopy, RollBackCopy, LoseTail };

  void runEpisode();
  void step();
  void publishChange(std::size_t index);
  void inject(Fault fault, std::size_t index);
  void restart(std::size_t index);
  void trim();
  void loseTail();
  void recover();
  void settle();
  void checkWrites();

  const Layout layout_;
  Rng rng_;
  Cluster cluster_{rng_};
  Checker checker_;
  std::deque<ValueReader> value_readers_;
  std::deque<StreamReader> stream_readers_;
  std::uint64_t changes_ = 0;
  // These describe the current episode.
  std::vector<Fault> faults_;
  std::size_t failure_percent_ = 0;
  std::size_t damages_left_ = 0;  ///< how many more times storage may lose data
  std::size_t protected_ = 0;     ///< the node that is never killed and never misses events; may be out of range
  Storage::Data backup_;
};

}  // namespace sse::simulator::values
