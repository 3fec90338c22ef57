#include "cluster/peer_counts.h"

#include <doctest/doctest.h>
#include <optional>
#include <utility>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using cluster::PeerCounts;
using conformance::tagOf;

namespace {

struct Questions {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "self", "self"};
  conformance::FakeBus& bus = host.bus();
  std::size_t linked = 2;
  std::shared_ptr<std::vector<PeerCountsWanted>> asked = bus.record<PeerCountsWanted>();
  PeerCounts counts{bus, loop, [this] { return linked; }};
  std::optional<std::vector<PeerCounted>> answers;

  void ask(std::vector<std::string> channels = {}) {
    counts.ask(std::move(channels), [this](std::vector<PeerCounted> all) { answers = std::move(all); });
    loop.run();
  }
  void answer(const char* node, std::uint64_t subscribers) {
    NodeCounts counted;
    counted.subscribers = subscribers;
    bus.publish(PeerCounted{asked->back().ticket, tagOf(node), counted});
    loop.run();
  }
};

}  // namespace

TEST_CASE("a query completes when the last linked node has responded") {
  Questions world;
  world.ask({"news"});
  CHECK(world.asked->back().channels == std::vector<std::string>{"news"});
  world.answer("a", 3);
  world.answer("a", 3);
  CHECK_FALSE(world.answers);
  world.answer("b", 4);
  REQUIRE(world.answers);
  CHECK(world.answers->size() == 2);
  CHECK(world.answers->at(1).counts->subscribers == 4);
}

TEST_CASE("a query waits half a second for a node that does not respond") {
  Questions world;
  world.ask();
  world.answer("a", 3);
  world.loop.advance(PeerCounts::kTimeout);
  REQUIRE(world.answers);
  CHECK(world.answers->size() == 1);
  world.answer("b", 4);
  CHECK(world.answers->size() == 1);
}

TEST_CASE("a single node sends no query") {
  Questions world;
  world.linked = 0;
  world.ask();
  REQUIRE(world.answers);
  CHECK(world.answers->empty());
  CHECK(world.asked->empty());
}

TEST_CASE("the number of pending queries and of their channels is limited") {
  Questions world;
  world.ask(std::vector<std::string>(PeerCountsWanted::kMostChannels + 1, "a"));
  CHECK(world.asked->back().channels.size() == PeerCountsWanted::kMostChannels);
  for (std::size_t i = 1; i < PeerCounts::kLimit; ++i) world.ask();
  CHECK_FALSE(world.answers);
  world.ask();
  REQUIRE(world.answers);
  CHECK(world.answers->empty());
}
