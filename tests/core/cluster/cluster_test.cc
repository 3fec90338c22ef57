#include "cluster/cluster.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace std::chrono_literals;
using sse::cluster::Cluster;
using sse::conformance::tagOf;

namespace {

struct World {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "self", "self"};
  conformance::FakeBus& bus = host.bus();
  int settled = 0;
  std::vector<Tag> reached;
  std::shared_ptr<std::vector<PeerAdded>> added = bus.record<PeerAdded>();
  std::shared_ptr<std::vector<PeerRemoved>> removed = bus.record<PeerRemoved>();
  Cluster cluster{bus,
                  loop,
                  host.log(),
                  host.metrics(),
                  {"self", tagOf("self"), {"hosts"}},
                  {[this](const Tag& peer) { reached.push_back(peer); }, [this] { ++settled; }}};

  /// Whether the node has settled because every peer was heard out, and not by the time limit.
  bool whole() { return host.log().lines("cluster-settled").at(0).text != "some peers did not respond in time"; }
  template <typename Message>
  void say(Message message) {
    bus.publish(std::move(message));
    loop.run();
  }
  void members(const std::vector<std::string>& addresses) {
    MembershipChanged message{"hosts", {}};
    for (const auto& address : addresses) {
      Member member;
      member.address = address;
      member.http_port = 80;
      message.members.push_back(member);
    }
    say(message);
  }
  void link(std::string key, std::string name, bool filled, std::optional<Duration> older_by = {},
            std::string_view twin = "twin") {
    LinkChanged link;
    link.key = std::move(key);
    link.tag = tagOf(name == "self" ? twin : name);
    link.name = std::move(name);
    link.state = LinkChanged::State::Connected;
    link.filled = filled;
    link.older_by = older_by;
    say(link);
  }
};

}  // namespace

TEST_CASE("members become peers and the node settles when all of them are filled") {
  World world;
  world.cluster.start();
  CHECK(!world.cluster.readiness().ready);
  world.members({"a", "b"});
  CHECK(world.added->size() == 2);
  world.link("a:80", "a", true);
  CHECK(world.host.metrics().gauge("sse_cluster_unlinked", "").value() == 1);
  CHECK(world.cluster.linked(tagOf("a")));
  CHECK_FALSE(world.cluster.linked(tagOf("b")));
  world.link("b:80", "b", false);
  CHECK(world.settled == 0);
  world.link("b:80", "b", true);
  CHECK(world.settled == 1);
  CHECK(world.whole());
  CHECK(world.cluster.readiness().ready);
  CHECK(world.cluster.view()->nodes.size() == 2);
  CHECK(world.host.metrics().gauge("sse_cluster_nodes", "").value() == 2);
  CHECK(world.host.metrics().gauge("sse_cluster_unlinked", "").value() == 0);
  world.members({"a"});
  CHECK(world.removed->size() == 1);
  world.loop.advance(10s);
  CHECK(world.settled == 1);
}

TEST_CASE("a peer is told to be reached once it has given all, and again when it is linked again") {
  World world;
  world.members({"a", "alias"});
  world.link("a:80", "a", false);
  world.link("alias:80", "a", true);
  CHECK(world.reached.empty());
  world.link("a:80", "a", true);
  world.link("a:80", "a", true);
  CHECK(world.reached == std::vector<Tag>{tagOf("a")});
  world.link("a:80", "a", false);
  world.link("a:80", "a", true);
  CHECK(world.reached.size() == 2);
}

TEST_CASE("a node without peers settles when discovery said so, and not before it started") {
  World world;
  world.members({});
  CHECK(world.settled == 0);
  world.cluster.start();
  CHECK(world.settled == 1);
}

TEST_CASE("a node waits for discovery that still looks for others") {
  World world;
  world.cluster.start();
  world.say(MembershipChanged{"hosts", {}, true});
  CHECK(world.settled == 0);
  world.members({});
  CHECK(world.settled == 1);
}

TEST_CASE("a peer that does not answer holds the start up only so long") {
  World world;
  world.cluster.start();
  world.members({"a"});
  world.loop.advance(1900ms);
  CHECK(world.settled == 0);
  world.loop.advance(200ms);
  CHECK(world.settled == 1);
  CHECK_FALSE(world.whole());
}

TEST_CASE("a sync that goes on holds the start up longer, until it ends or takes too long") {
  World world;
  PeerEvents part;
  part.fill = true;
  world.cluster.start();
  world.members({"b"});
  world.say(SyncChanged{true});
  const auto feed = [&](std::chrono::seconds time) {
    for (auto passed = 0s; passed < time; passed += 1s) {
      world.say(part);
      world.loop.advance(1s);
    }
  };
  feed(10s);
  CHECK(world.settled == 0);
  SUBCASE("it ends") {
    world.say(SyncChanged{false});
    world.loop.advance(1s);
  }
  SUBCASE("one follows the other") {
    for (int i = 0; i < 40; ++i) {
      world.say(SyncChanged{false});
      world.say(SyncChanged{true});
      world.say(part);
      world.loop.advance(500ms);
    }
  }
  SUBCASE("it brings nothing more") { world.loop.advance(4s); }
  SUBCASE("it goes on") { feed(23s); }
  CHECK(world.settled == 1);
}

TEST_CASE("of two nodes with one name the newcomer is not ready until the other goes") {
  World world;
  world.cluster.start();
  world.members({"a"});
  world.link("a:80", "self", true);
  CHECK(world.settled == 1);
  CHECK(!world.cluster.readiness().ready);
  CHECK(world.cluster.readiness().reason.find("node.name") == 0);
  CHECK(world.host.log().lines("node-name-clash").size() == 1);
  world.loop.advance(125s);
  CHECK(world.host.log().lines("node-name-clash").size() == 3);
  world.members({});
  CHECK(world.cluster.readiness().ready);
}

TEST_CASE("the node that was there first stays ready and says it") {
  World world;
  world.cluster.start();
  world.members({});
  CHECK(world.settled == 1);
  world.members({"a"});
  world.link("a:80", "self", true);
  CHECK(world.cluster.readiness().ready);
  CHECK(world.host.log().lines("node-name-clash").size() == 1);
}

TEST_CASE("of two nodes with one name the younger is the newcomer, whenever they find each other") {
  struct Case {
    Duration older_by;  // the other
    std::string_view tag;
    bool newcomer;
  };
  for (const auto& [older_by, tag, newcomer] :
       {Case{90s, "twin", true}, Case{-90s, "twin", false}, Case{-20ms, "aaaa", true}, Case{20ms, "zzzz", false}}) {
    for (const bool settled : {false, true}) {
      World world;
      world.cluster.start();
      if (settled) world.members({});
      world.members({"a"});
      world.link("a:80", "self", true, older_by, tag);
      CHECK(world.settled == 1);
      CHECK(world.cluster.readiness().ready != newcomer);
      const auto told = world.host.log().lines("node-name-clash");
      REQUIRE(told.size() == 1);
      CHECK(told[0].fields.at("newcomer") == (newcomer ? "this node" : "the other"));
    }
  }
}

TEST_CASE("a node is a newcomer when one of several others was there first, and says so at once") {
  World world;
  world.cluster.start();
  world.members({"a"});
  world.link("a:80", "self", true, -90s);
  CHECK(world.cluster.readiness().ready);
  world.link("", "self", true, 90s, "elder");
  CHECK(!world.cluster.readiness().ready);
  CHECK(world.host.log().lines("node-name-clash").size() == 2);
}
