#include "resume/other_nodes.h"

#include <doctest/doctest.h>
#include <set>

#include "core/channel/book.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace std::chrono_literals;
using resume::OtherNodes;
using test::kFar;
using test::kHere;
using test::kPeer;

namespace {

struct World {
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  test::Book book;
  resume::CheckpointStore store{kHere, 10min};
  std::set<Tag> linked;
  std::shared_ptr<std::vector<CheckpointWanted>> wanted = bus.record<CheckpointWanted>();
  OtherNodes others{{bus, loop, book.journal, store, [this](const Tag& node) { return linked.contains(node); }}, 1s};
  int answers = 0;

  template <typename Message>
  void say(Message message) {
    bus.publish(std::move(message));
    loop.run();
  }
  /// The client got event `event` at `position` of the peer.
  void ask(std::uint64_t position, Identity event = {}) {
    const Identity deliverer{kPeer, position};
    others.ask({event.number == 0 ? deliverer : event, deliverer}, [this] { ++answers; });
    loop.run();
  }
};

}  // namespace

TEST_CASE("positions before the first recorded event use the empty journal's checkpoint") {
  World world;
  world.book.publish("c");
  const auto found = world.others.find(kHere, 1);
  REQUIRE(found);
  CHECK(found->position == 0);
}

TEST_CASE("the local journal's checkpoints are recorded while it grows") {
  World world;
  world.book.publish("c");
  world.loop.advance(250ms);
  CHECK(world.others.find(kHere, 1)->position == 1);
  world.book.publish("c");
  CHECK(world.others.find(kHere, 2)->position == 1);
  world.loop.advance(250ms);
  CHECK(world.others.find(kHere, 2)->position == 2);
}

TEST_CASE("a checkpoint lookup tries this node, then the peers, and then gives up") {
  World world;
  resume::CheckpointStore store(kHere, 10min);
  resume::CheckpointFinder finder(world.bus, world.loop, store, 1s);
  using Answers = std::vector<std::optional<std::uint64_t>>;
  Answers answers;
  const auto find = [&](std::uint64_t position) {
    finder.find({kPeer, position}, [&](const std::optional<Checkpoint>& found) {
      answers.push_back(found ? std::optional(found->position) : std::nullopt);
    });
    world.loop.run();
  };
  world.say(CheckpointReceived{{kPeer, 50, {}}});
  find(50);
  CHECK(answers == Answers{50});
  CHECK(world.wanted->empty());
  find(40);
  find(40);
  CHECK(world.wanted->size() == 1);
  world.say(CheckpointReceived{{kPeer, 35, {}}});
  CHECK(answers == Answers{50, 35, 35});
  find(20);
  world.say(CheckpointUnknown{kPeer, 20});
  CHECK(answers.back() == std::nullopt);
  find(10);  // who knows nothing at 20 knows nothing at 10
  CHECK(world.wanted->size() == 2);
  CHECK(answers.size() == 5);
  world.loop.advance(1100ms);
  find(10);
  CHECK(world.wanted->size() == 3);
  CHECK(answers.size() == 5);
  world.loop.advance(1100ms);
  CHECK(answers.size() == 6);
}

TEST_CASE("the exact checkpoint is requested, with an earlier one as the fallback") {
  World world;
  resume::CheckpointStore store(kHere, 10min);
  resume::CheckpointFinder finder(world.bus, world.loop, store, 1s);
  std::vector<std::uint64_t> answers;
  const auto find = [&](std::uint64_t position) {
    finder.find({kPeer, position}, [&](const std::optional<Checkpoint>& found) { answers.push_back(found->position); });
    world.loop.run();
  };
  world.say(CheckpointReceived{{kPeer, 50, {}}});
  find(60);
  world.say(CheckpointReceived{{kPeer, 70, {}}});  // as each node tells now and then
  CHECK(answers.empty());
  world.say(CheckpointReceived{{kPeer, 60, {}}});
  CHECK(answers == std::vector<std::uint64_t>{60});
  find(69);
  world.say(CheckpointUnknown{kPeer, 69});
  CHECK(answers == std::vector<std::uint64_t>{60, 60});
}

TEST_CASE("a waiting client continues when its checkpoint arrives") {
  World world;
  world.linked = {kPeer};
  world.ask(40);
  CHECK(world.answers == 0);
  world.say(CheckpointReceived{{kPeer, 40, {{kPeer, 40}}}});
  CHECK(world.answers == 1);
}

TEST_CASE("a waiting client continues when the copy of the history that it needs is complete") {
  World world;
  world.say(SyncChanged{true});
  CHECK(world.others.copying());
  world.say(CheckpointReceived{{kPeer, 40, {{kPeer, 40}}}});
  world.ask(40);
  world.linked = {kPeer};
  world.say(LinkChanged{});
  CHECK(world.answers == 0);
  world.say(SyncChanged{false});
  CHECK(world.answers == 1);
  CHECK_FALSE(world.others.copying());
}

TEST_CASE("a waiting client continues when the node has received the events that the client has") {
  World world;
  world.linked = {kPeer};
  world.say(CheckpointReceived{{kPeer, 40, {{kPeer, 40}}}});
  world.ask(40, {kFar, 3});
  CHECK(world.answers == 0);
  world.say(LinkChanged{});
  CHECK(world.answers == 0);
  world.linked = {kPeer, kFar};
  world.say(LinkChanged{});
  CHECK(world.answers == 0);
  world.book.fromPeer(kFar, 3, "c", "data: x\n");
  world.say(PeerCaught{});
  CHECK(world.answers == 1);
}

TEST_CASE("a waiting client continues at its timeout, without polling meanwhile") {
  World world;
  world.say(CheckpointReceived{{kPeer, 40, {{kPeer, 40}}}});
  const auto timers = world.loop.timers();
  world.ask(40);
  CHECK(world.loop.timers() == timers + 1);
  world.loop.advance(900ms);
  CHECK(world.answers == 0);
  world.loop.advance(200ms);
  CHECK(world.answers == 1);
  CHECK(world.loop.timers() == timers);
}

TEST_CASE("clients beyond the waiting limit continue at once") {
  World world;
  world.say(CheckpointReceived{{kPeer, 40, {{kPeer, 40}}}});
  for (std::size_t i = 0; i < OtherNodes::kMaxWaiting; ++i) world.ask(40);
  CHECK(world.answers == 0);
  world.ask(40);
  CHECK(world.answers == 1);
}
