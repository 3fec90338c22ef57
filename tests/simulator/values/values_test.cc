// Runs simulations of current values. SSE_SIMULATIONS sets their total number, and SSE_FIRST_SEED the first seed.
// SSE_SEED runs one and prints its trace: SSE_SEED=4711 test_values_simulator --test-case='*same groups*'
#include <doctest/doctest.h>
#include <map>

#include "simulator/setting.h"
#include "simulator/values/simulation.h"

using namespace sse;
using namespace sse::simulator::values;
using simulator::setting;

namespace {

constexpr std::uint64_t kMaxPrintedSeeds = 5;  ///< for each fault

void simulate(Simulation::Layout layout, std::uint64_t percent) {
  Checker::Tally tally;
  if (const auto seed = setting("SSE_SEED", "SSE_COURSE", 0); seed != 0) {
    CHECK(Simulation(layout, seed, true, tally).run().empty());
    return;
  }
  const auto simulations = setting("SSE_SIMULATIONS", "SSE_COURSES", 200) * percent / 100;
  const auto first = setting("SSE_FIRST_SEED", "SSE_FIRST_COURSE", 1);
  std::map<std::string, std::uint64_t> faults;
  for (auto seed = first; seed < first + simulations; ++seed) {
    const auto fault = Simulation(layout, seed, false, tally).run();
    if (!fault.empty() && ++faults[fault] <= kMaxPrintedSeeds) FAIL_CHECK(fault, ": with seed ", seed);
  }
  for (const auto& [fault, count] : faults) MESSAGE(fault, ": ", count, " times");
  MESSAGE(simulations, " simulations: ", tally.comparisons, " comparisons of readers, ", tally.lost_positions,
          " lost positions, ", tally.rescues, " rescues by a table, ", tally.losses, " lost values");
  CHECK(tally.comparisons > simulations);
  if (layout == Simulation::Layout::SameGroups) CHECK(tally.lost_positions > 0);
  CHECK(tally.rescues > 0);
}

/// One node, whose groups change from one start to the next.
struct Regrouped {
  /// Restarts the node, changes a value, and lets the log evict the change once it is saved.
  void runWith(const std::string& group, const std::string& channel) {
    cluster.start(0, {group});
    REQUIRE(cluster.settle());
    cluster.publish(0, channel, group);
    REQUIRE(cluster.settle());
    cluster.storage.trim(UINT64_MAX);
  }

  simulator::Rng rng{1, false};
  Cluster cluster{rng};
};

}  // namespace

TEST_CASE("values survive faults with the same groups on all nodes") { simulate(Simulation::Layout::SameGroups, 50); }
TEST_CASE("values survive faults with disjoint groups on the nodes") {
  simulate(Simulation::Layout::DisjointGroups, 25);
}
TEST_CASE("values survive faults with overlapping groups on the nodes") {
  simulate(Simulation::Layout::OverlappingGroups, 25);
}

TEST_CASE("values survive the faults of seeds that have found bugs") {
  using enum Simulation::Layout;
  const std::map<std::uint64_t, Simulation::Layout> seeds{
      {2921, DisjointGroups}, {4268, SameGroups}, {8236, SameGroups}, {10111, SameGroups}};
  Checker::Tally tally;
  for (const auto& [seed, layout] : seeds) CHECK(Simulation(layout, seed, false, tally).run() == "");
}

TEST_CASE_FIXTURE(Regrouped, "widening a group and undoing that reports no loss") {
  runWith("a/*", "a/0");
  runWith("*", "a/1");
  runWith("a/*", "a/2");
  CHECK(tableOf(*cluster.members[0].node).size() == 3);
  CHECK(cluster.logged("values-incomplete") == 0);
}

TEST_CASE_FIXTURE(Regrouped, "narrowing a group and undoing that reports the changes that nobody saved") {
  runWith("*", "a/0");
  runWith("a/*", "b/0");
  runWith("*", "a/1");
  CHECK(cluster.logged("values-incomplete") == 1);
}
