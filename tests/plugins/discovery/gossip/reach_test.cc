#include "discovery/gossip/reach.h"

#include <doctest/doctest.h>

#include "plugins/discovery/gossip/engine_world.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using gossip::ProbeEnded;

namespace {

struct Probing {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "us", "us"};
  std::shared_ptr<std::vector<Warned>> told = host.bus().record<Warned>();
  std::shared_ptr<std::vector<WarningEnded>> ended = host.bus().record<WarningEnded>();
  gossip::Reach reach{host};

  void probe(bool ok, bool by_stream = false, char at = 2) {
    reach.probed({"b", ok, by_stream, {}, gossip::test::endpointOf(at)}, gossip::test::endpointOf(1));
    loop.run();
  }
};

}  // namespace

TEST_CASE("a node causes a warning until it responds at its advertised address") {
  Probing world;
  world.probe(false);
  CHECK(world.told->empty());
  for (int i = 0; i < 5; ++i) world.probe(false);
  REQUIRE(world.told->size() == 1);
  const auto& warned = world.told->front();
  CHECK(warned.id == "gossip-unreached");
  CHECK(warned.about == "b");
  CHECK(warned.text.find("10.0.0.2:7946") != std::string::npos);
  CHECK(warned.text.find("gossip.advertise") != std::string::npos);
  world.probe(true);
  CHECK(world.ended->size() == 1);
  for (int i = 0; i < 5; ++i) world.probe(false);
  CHECK(world.told->size() == 1);
}

TEST_CASE("the warning about a node ends when it leaves, and is evaluated again for its next address") {
  Probing world;
  for (int i = 0; i < 2; ++i) world.probe(false);
  for (int i = 0; i < 2; ++i) world.probe(false, false, 3);
  CHECK(world.told->size() == 2);
  CHECK(world.ended->size() == 1);
  world.reach.forgotten("b");
  world.loop.run();
  CHECK(world.ended->size() == 2);
}

TEST_CASE("a node that responds only over TCP causes a warning with the address that its packets go to") {
  Probing world;
  world.probe(true, true);
  world.probe(true);
  CHECK(world.told->empty());
  for (int i = 0; i < 5; ++i) world.probe(true, true);
  REQUIRE(world.told->size() == 1);
  CHECK(world.told->front().id == "gossip-no-packets");
  CHECK(world.told->front().text.find("between 10.0.0.1:7946 (this node) and 10.0.0.2:7946") != std::string::npos);
  world.probe(true);
  CHECK(world.ended->size() == 1);
}
