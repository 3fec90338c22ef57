#include "kernel/drain.h"

#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "sse/conformance/fake_bus.h"
#include "support/plugin_node.h"

using namespace sse;
using namespace std::chrono_literals;
using publish::NodeState;
using Steps = std::vector<std::string>;

namespace {

/// A node of one loop, whose part in the drain the test ends by hand.
struct Leaving {
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeLogger log;
  conformance::FakeMetrics metrics;
  kernel::WarningBoard warnings;
  NodeInfo info;
  kernel::PluginSet plugins{log, [](std::string_view) {}};
  std::atomic<NodeState> state{NodeState::Ready};
  std::atomic<std::uint64_t> acknowledged{0};
  std::shared_ptr<cluster::ClusterView> cluster = std::make_shared<cluster::ClusterView>();
  Gauge streams;
  replica::AppendNotifier appends{bus, loop};
  kernel::ReadinessCheck readiness{{[] { return Readiness(); }, state, info, loop, log, warnings, metrics, 2s}};
  Steps steps;
  std::function<void()> done;
  kernel::Drain drain{
      {bus,
       loop,
       log,
       plugins,
       readiness,
       appends,
       state,
       acknowledged,
       [this] { return cluster; },
       streams,
       {[this] { steps.emplace_back("close port"); }, [this] { return steps.emplace_back("open port"), true; },
        [this](auto then) { steps.emplace_back("end streams"), done = std::move(then); },
        [this](auto then) { steps.emplace_back("end turns"), done = std::move(then); }}},
      {1s, 5s}};

  void begin() {
    drain.begin([this] { steps.emplace_back("gone"); });
    loop.run();
  }
  /// Ends the step that is under way.
  void next() {
    std::exchange(done, nullptr)();
    loop.run();
  }
  void addPeer(const std::string& name, bool linked) {
    cluster::NodeView peer;
    peer.name = name;
    if (linked) peer.tag = conformance::tagOf(name);
    peer.link = linked ? LinkChanged::State::Connected : LinkChanged::State::Connecting;
    peer.reads = linked;
    peer.lag_events = 1;
    cluster->nodes.push_back(peer);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Leaving, "a drain takes its steps in order, each when the one before has ended") {
  begin();
  CHECK(state == NodeState::Draining);
  CHECK(steps.empty());
  loop.advance(1s);
  CHECK(state == NodeState::Closing);
  CHECK(steps == Steps{"close port", "end streams"});
  next();
  CHECK(state == NodeState::Leaving);
  next();
  loop.advance(1ms);
  CHECK(steps == Steps{"close port", "end streams", "end turns", "gone"});
}

TEST_CASE_FIXTURE(Leaving, "the port reopens while a peer needs to reconnect, and closes afterward") {
  begin();
  loop.advance(1s);
  steps.clear();
  bus.publish(PeersMissing{true});
  loop.advance(300ms);
  CHECK(steps == Steps{"open port"});
  bus.publish(PeersMissing{false});
  loop.advance(300ms);
  CHECK(steps == Steps{"open port", "close port"});
}

TEST_CASE_FIXTURE(Leaving, "a draining node names the peers that lack its events, and exits once they have them") {
  addPeer("hamburg", true);
  appends.appended(7);
  begin();
  loop.advance(1s);
  next();
  next();
  loop.advance(1s);
  CHECK(steps.back() == "end turns");
  CHECK(test::has(readiness.reason(), "draining: waiting for hamburg"));
  CHECK(log.lines("awaits-peers").size() == 1);
  bus.publish(PeersAcknowledged{7});
  loop.advance(1ms);
  CHECK(steps.back() == "gone");
}

TEST_CASE_FIXTURE(Leaving, "a node waits for a backlog that its transport reports only once the node is leaving") {
  addPeer("original", true);
  appends.appended(7);
  acknowledged = 7;
  const auto progress =
      bus.subscribe<PeersAcknowledged>([this](const auto& report) { acknowledged = report.position; });
  const auto transport = bus.subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
    if (message.state == NodeStateChanged::State::Leaving) bus.publish(PeersAcknowledged{3});
  });
  begin();
  loop.advance(1s);
  next();
  next();
  loop.advance(1s);
  CHECK(steps.back() == "end turns");
  bus.publish(PeersAcknowledged{7});
  loop.advance(1ms);
  CHECK(steps.back() == "gone");
}

TEST_CASE_FIXTURE(Leaving, "a node that never reached a peer does not wait for it, and logs that") {
  addPeer("hamburg", false);
  appends.appended(7);
  begin();
  loop.advance(1s);
  next();
  next();
  loop.advance(1ms);
  CHECK(steps.back() == "gone");
  REQUIRE(log.lines("left-behind").size() == 1);
  CHECK(log.lines("left-behind")[0].fields["peer"] == "hamburg");
}

TEST_CASE_FIXTURE(Leaving, "a cancelled drain takes no further step") {
  begin();
  drain.cancel();
  loop.advance(10s);
  CHECK(steps.empty());
}
