#include "discovery/gossip/reporter.h"

#include <doctest/doctest.h>

#include "plugins/discovery/gossip/engine_world.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using gossip::ExchangeEnded;
using gossip::MemberChanged;
using gossip::NodeState;
using gossip::test::endpointOf;

namespace {

struct Reporting {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "us", "us"};
  std::shared_ptr<std::vector<Warned>> told = host.bus().record<Warned>();
  std::shared_ptr<std::vector<WarningEnded>> ended = host.bus().record<WarningEnded>();
  gossip::Reporter reporter{host};

  void tell(const gossip::Event& event) {
    reporter.tell(event);
    loop.run();
  }
  void becomes(NodeState state, std::optional<NodeState> before) {
    gossip::Member member;
    member.name = "b";
    member.endpoint = endpointOf(2);
    member.state = state;
    tell(MemberChanged{member, before});
  }
  [[nodiscard]] bool over(std::string_view id, std::string_view about) const {
    return std::ranges::any_of(*ended, [&](const auto& each) { return each.id == id && each.about == about; });
  }
};

}  // namespace

TEST_CASE("a dead node causes a warning until it returns") {
  Reporting world;
  world.becomes(NodeState::Dead, NodeState::Suspect);
  REQUIRE(world.told->size() == 1);
  CHECK(world.told->front().text ==
        "the node at 10.0.0.2:7946 has become unreachable without leaving the cluster: it crashed, or there is a "
        "network partition");
  CHECK(world.told->front().about == "b");
  CHECK(!world.over("gossip-member-dead", "b"));
  world.becomes(NodeState::Alive, NodeState::Dead);
  CHECK(world.over("gossip-member-dead", "b"));
}

TEST_CASE("an unreachable host causes one log line for each reason, and one lasting warning") {
  Reporting world;
  for (int i = 0; i < 10; ++i) {
    world.tell(ExchangeEnded{endpointOf(2), true, "no answer in time"});
    world.loop.advance(std::chrono::seconds(30));
  }
  const auto lines = [&] { return world.host.log().lines("gossip-join-failed").size(); };
  CHECK(lines() == 1);
  CHECK(world.told->size() >= 4);
  CHECK(world.told->back().about == "10.0.0.2:7946");
  world.tell(ExchangeEnded{endpointOf(2), true, "another key"});
  CHECK(lines() == 2);
  CHECK(world.ended->empty());
}

TEST_CASE("a host causes a warning until it responds, joins or is no longer listed") {
  const auto answers = [](Reporting& world) { world.tell(ExchangeEnded{endpointOf(2), true, {}}); };
  const auto joins = [](Reporting& world) { world.becomes(NodeState::Alive, {}); };
  const auto goes = [](Reporting& world) {
    world.reporter.hosts({endpointOf(2)});
    world.loop.run();
    CHECK(world.ended->empty());
    world.reporter.hosts({endpointOf(3)});
    world.loop.run();
  };
  for (const auto& end : std::vector<std::function<void(Reporting&)>>{answers, joins, goes}) {
    Reporting world;
    world.tell(ExchangeEnded{endpointOf(2), true, "no answer in time"});
    end(world);
    CHECK(world.over("gossip-join-failed", "10.0.0.2:7946"));
    const auto told = world.told->size();
    world.loop.advance(std::chrono::minutes(5));
    CHECK(world.told->size() == told);
  }
}
