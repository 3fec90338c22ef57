#include <doctest/doctest.h>

#include "plugins/discovery/gossip/engine_world.h"
#include "plugins/discovery/gossip/simulation.h"
#include "support/sanitizer.h"

using namespace sse;
using namespace sse::gossip;
using namespace std::chrono_literals;
using test::endpointOf;
using test::EngineWorld;
using test::rowOf;
using test::SimNode;
using test::Simulation;

namespace {

using First = NameConflict::First;

/// "us", who is 100 s old and asks others.
struct Asking : EngineWorld {
  Asking() : EngineWorld({"us", endpointOf(1), "8080"}, true) { pass(100s); }

  /// Whom the answer of a node at 10.0.0.9 makes the first of our name; nothing where it tells of no clash.
  std::optional<First> answered(std::vector<Row> rows) {
    engine.hosts({endpointOf(9)}, now);
    out = engine.take();
    REQUIRE(out.calls.size() == 1);
    engine.answered(out.calls[0].id, StreamMessage(PushPull{true, std::move(rows), {}}), now);
    out = engine.take();
    const auto told = events<NameConflict>();
    return told.empty() ? std::nullopt : std::optional(told[0].first);
  }
};

/// The row of a namesake in its own table.
Row ownRow(char last, Duration age) {
  auto row = rowOf("us", last);
  row.age = age.count();
  return row;
}

/// Whether a node is not ready for its name, as the plugin has it.
bool isNewcomer(const Simulation& sim, const SimNode& node) {
  bool newcomer = false;
  for (const auto& [when, event] : node.events) {
    if (std::holds_alternative<NameSettled>(event)) newcomer = false;
    const auto* clash = std::get_if<NameConflict>(&event);
    if (clash != nullptr && clash->ours && clash->first == First::Them) newcomer = sim.now() - when < 120s;
  }
  return newcomer;
}

}  // namespace

TEST_CASE("a third node that holds our name elsewhere makes us the newcomer, whatever our age") {
  Asking world;
  CHECK(world.answered({rowOf("b", 2), rowOf("us", 5)}) == First::Them);
  CHECK(world.answered({ownRow(5, 1s)}) == First::Them);
}

TEST_CASE("a third node that holds our name at our address makes us the first, whatever our age") {
  Asking world;
  CHECK(!world.answered({rowOf("b", 2), rowOf("us", 1)}));
  CHECK(world.answered({ownRow(5, 1h)}) == First::Us);
}

TEST_CASE("a third node that comes to hold our name for us ends a conflict, once") {
  Asking world;
  const auto settled = [&] { return world.events<NameSettled>().size(); };
  CHECK(world.answered({rowOf("b", 2), rowOf("us", 5)}) == First::Them);
  CHECK(!world.answered({rowOf("b", 2), rowOf("us", 1)}));
  CHECK(settled() == 1);
  CHECK(!world.answered({rowOf("b", 2), rowOf("us", 1)}));
  CHECK(settled() == 0);
}

TEST_CASE("where no third node has said anything the ages of namesakes decide") {
  Asking world;
  CHECK(world.answered({ownRow(5, 1s)}) == First::Us);
  CHECK(world.answered({ownRow(5, 1h)}) == First::Them);
}

TEST_CASE("our own answer, or a namesake that tells no age, is no third node") {
  Asking world;
  CHECK(!world.answered({ownRow(1, 100s)}));
  CHECK(world.answered({rowOf("us", 9)}) == First::Unknown);
  CHECK(world.answered({ownRow(5, 1h)}) == First::Them);
}

TEST_CASE("a node that has lost its name to another goes without a word") {
  Asking world;
  world.answered({rowOf("b", 2), rowOf("us", 1)});
  world.answered({rowOf("b", 2), rowOf("us", 5)});
  world.engine.leave(world.now);
  CHECK(!world.queued("us"));
}

TEST_CASE("third nodes that differ leave the name to the lower endpoint, until they agree or one is gone") {
  for (const auto lower : {First::Us, First::Them}) {
    NameClaim claim;
    CHECK(claim.holder() == First::Unknown);
    claim.heldByThem(endpointOf(2), endpointOf(5), lower);
    CHECK(claim.holder() == First::Them);
    claim.heldByUs(endpointOf(3));
    CHECK(claim.holder() == lower);
    CHECK(claim.lost() == (lower == First::Them));
    CHECK(claim.settled() == (lower == First::Us));
    claim.heldByUs(endpointOf(2));
    CHECK(claim.holder() == First::Us);
    claim.heldByThem(endpointOf(2), endpointOf(5), lower);
    claim.keep([](const Endpoint& third) { return third == endpointOf(2); });
    CHECK(claim.holder() == First::Them);
    CHECK(claim.lost());
  }
}

constexpr std::uint64_t kSeeds = sse::sanitizer::kSlow ? 1 : 5;

TEST_SUITE_BEGIN("simulation");

TEST_CASE("a node that comes back after it was replaced is the newcomer, and goes without harm") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Simulation sim(seed);
    INFO("SSE_GOSSIP_SEED=" << sim.seed());
    sim.grow(3);
    REQUIRE(sim.runUntil([&] { return sim.converged(); }, 60s));
    auto& old = sim.node(1);
    sim.cut = [&](const SimNode& from, const SimNode& to) { return &from == &old || &to == &old; };
    sim.run(45s);
    auto& fresh = sim.add(old.name);
    sim.start(fresh);
    sim.run(5s);
    sim.cut = nullptr;
    REQUIRE(sim.runUntil([&] { return isNewcomer(sim, old); }, 60s));
    for (int second = 0; second < 200; ++second) {
      sim.run(1s);
      REQUIRE(isNewcomer(sim, old));
      REQUIRE(!isNewcomer(sim, fresh));
    }
    sim.leave(old);
    sim.run(5s);
    const auto left = [](const MemberChanged& change) { return change.member.state == NodeState::Left; };
    for (const std::size_t other : {0U, 2U}) CHECK(sim.node(other).told<MemberChanged>(left) == 0);
  }
}

TEST_CASE("of two nodes with one name that began on two sides of a cluster the lower one is ready in the end") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Simulation sim(seed);
    INFO("SSE_GOSSIP_SEED=" << sim.seed());
    for (const auto* name : {"b", "twin", "c", "twin"}) sim.add(name);
    for (std::size_t i = 0; i < 4; ++i) sim.node(i).hosts = {sim.node(i / 2 * 2).endpoint, sim.node(0).endpoint};
    const auto side = [&](const SimNode& node) { return &node == &sim.node(0) || &node == &sim.node(1); };
    sim.cut = [&](const SimNode& from, const SimNode& to) { return side(from) != side(to); };
    for (std::size_t i = 0; i < 4; ++i) sim.start(sim.node(i));
    sim.run(5s);
    sim.cut = nullptr;
    sim.run(600s);
    int lower = 0;
    int higher = 0;
    for (int second = 0; second < 3600; ++second) {
      sim.run(1s);
      lower += isNewcomer(sim, sim.node(1)) ? 1 : 0;
      higher += isNewcomer(sim, sim.node(3)) ? 1 : 0;
    }
    CHECK(lower == 0);
    CHECK(higher == 3600);
    // And once the lower one has gone without a word, the other one has the name.
    sim.crash(sim.node(1));
    REQUIRE(sim.runUntil([&] { return !isNewcomer(sim, sim.node(3)); }, 180s));
    sim.run(180s);
    CHECK_FALSE(isNewcomer(sim, sim.node(3)));
  }
}

TEST_SUITE_END();
