#include <doctest/doctest.h>

#include "plugins/discovery/gossip/simulation.h"

using namespace sse;
using namespace sse::gossip;
using namespace std::chrono_literals;
using test::SimNode;
using test::Simulation;

namespace {

bool isDeath(const MemberChanged& change) { return change.member.state == NodeState::Dead; }
bool isOurs(const NameConflict& conflict) { return conflict.ours; }

void converged(Simulation& sim, std::size_t count) {
  sim.grow(count);
  REQUIRE(sim.runUntil([&] { return sim.converged(); }, 60s));
}

/// Whether every running node knows all others at their addresses, and alive.
bool allFindEachOther(Simulation& sim) {
  for (std::size_t i = 0; i < sim.size(); ++i) {
    for (std::size_t other = 0; other < sim.size(); ++other) {
      if (!sim.node(i).up || !sim.node(other).up) continue;
      const auto* member = sim.node(i).engine->membership().table().find(sim.node(other).name);
      if (member == nullptr || member->state != NodeState::Alive || member->endpoint != sim.node(other).endpoint) {
        return false;
      }
    }
  }
  return true;
}

}  // namespace

TEST_SUITE_BEGIN("simulation");

TEST_CASE("all nodes learn a running node's new address within seconds") {
  for (const std::size_t count : {2U, 5U, 100U}) {
    CAPTURE(count);
    Simulation sim(23 + count);
    INFO("SSE_GOSSIP_SEED=" << sim.seed());
    sim.loss = 0.05;
    converged(sim, count);
    auto& node = sim.node(count - 1);
    for (int moves = 0; moves < 3; ++moves) {
      sim.move(node);
      CHECK(sim.runUntil([&] { return allFindEachOther(sim); }, 4s));
      sim.run(500ms);
    }
    sim.run(60s);
    CHECK(allFindEachOther(sim));
    for (std::size_t i = 0; i < count; ++i) CHECK(sim.node(i).told<MemberChanged>(isDeath) == 0);
    CHECK(node.told<NameConflict>(isOurs) == 0);
    CHECK(node.engine->membership().outdated().empty());
  }
}

TEST_CASE("nodes that come back from an outage at other addresses find each other again") {
  for (const auto outage : {2s, 20s, 120s}) {
    CAPTURE(outage.count());
    Simulation sim(29);
    INFO("SSE_GOSSIP_SEED=" << sim.seed());
    converged(sim, 4);
    auto& one = sim.node(2);
    auto& other = sim.node(3);
    const auto away = [&](const SimNode& node) { return &node == &one || &node == &other; };
    sim.cut = [&](const SimNode& from, const SimNode& to) { return away(from) || away(to); };
    sim.run(outage);
    sim.cut = nullptr;
    sim.move(one);
    sim.move(other);
    CHECK(sim.runUntil([&] { return allFindEachOther(sim); }, 60s));
    CHECK(one.told<NameConflict>(isOurs) == 0);
  }
}

TEST_CASE("a newcomer that moves does not take the name of another") {
  Simulation sim(31);
  INFO("SSE_GOSSIP_SEED=" << sim.seed());
  converged(sim, 3);
  auto& twin = sim.add("n1");
  sim.start(twin);
  sim.run(5s);
  sim.move(twin);
  sim.run(60s);
  CHECK(sim.node(0).engine->membership().table().find("n1")->endpoint == sim.node(1).endpoint);
  CHECK(sim.node(2).engine->membership().table().find("n1")->endpoint == sim.node(1).endpoint);
}

TEST_SUITE_END();
