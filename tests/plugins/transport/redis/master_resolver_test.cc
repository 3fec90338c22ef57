#include "transport/redis/master_resolver.h"

#include <doctest/doctest.h>
#include <optional>

#include "redis_stub.h"
#include "sse/conformance/fake_host.h"

using namespace sse;
using namespace sse::redis;
using sse::conformance::FakeHost;
using sse::conformance::PollLoop;
using sse::test::RedisStub;

namespace {

/// A resolver with three sentinels, all of which name 10.0.0.1.
struct Sought {
  PollLoop loop;
  FakeHost host{loop, "n1", "aaaaaaaa"};
  RedisStub one{loop};
  RedisStub two{loop};
  RedisStub three{loop};
  RedisConfig terms;
  std::optional<MasterResolver> resolver;

  Sought() {
    for (auto* stub : {&one, &two, &three}) {
      stub->master = {"10.0.0.1", "6379"};
      terms.sentinels.push_back(*Endpoint::of(stub->address(), 0));
    }
    resolver.emplace(host, terms);
  }
  /// Where the master is; how long that took is in `took`.
  Result<Place> find() {
    std::optional<Result<Place>> found;
    const auto begun = loop.now();
    resolver->find([&found](const Result<Place>& place) { found = place; });
    REQUIRE(loop.runUntil([&found] { return found.has_value(); }));
    took = std::chrono::floor<Duration>(loop.now() - begun);
    return *found;
  }
  Duration took{};
};

}  // namespace

TEST_CASE("the master is the server that most sentinels report") {
  Sought world;
  world.one.master = {"10.0.0.2", "6379"};
  CHECK(world.find()->endpoint == Endpoint{"10.0.0.1", 6379});
}

TEST_CASE("sentinels can report IPv6 addresses") {
  Sought world;
  for (auto* stub : {&world.one, &world.two, &world.three}) stub->master = {"::1", "16379"};
  const auto place = world.find();
  CHECK(place->endpoint == Endpoint{"::1", 16379});
  CHECK(place->address == "::1");
}

TEST_CASE("the master is found despite dead sentinels, after waiting half a second for them") {
  Sought world;
  world.one.silent = world.two.silent = true;
  CHECK(world.find()->endpoint.host == "10.0.0.1");
  CHECK(world.took >= Duration(500));
  CHECK(world.find()->endpoint.host == "10.0.0.1");
}

TEST_CASE("dead sentinels delay only the first search, and only briefly" * doctest::test_suite("timing")) {
  Sought world;
  world.one.silent = world.two.silent = true;
  CHECK(world.find()->endpoint.host == "10.0.0.1");
  CHECK(world.took < Duration(1'500));
  CHECK(world.find()->endpoint.host == "10.0.0.1");
  CHECK(world.took < Duration(400));
}

TEST_CASE("recovered sentinels are used again") {
  Sought world;
  world.two.silent = world.three.silent = true;
  REQUIRE(world.find());
  world.two.silent = world.three.silent = false;
  world.two.master = world.three.master = {"10.0.0.2", "6379"};
  std::optional<Endpoint> moved;
  world.resolver->check([&moved](const Endpoint& master) { moved = master; });
  REQUIRE(world.loop.runUntil([&] { return moved.has_value(); }));
  CHECK(moved->host == "10.0.0.2");
}

TEST_CASE("the error names redis.master if no sentinel knows that master") {
  Sought world;
  for (auto* stub : {&world.one, &world.two, &world.three}) stub->master = {};
  const auto place = world.find();
  REQUIRE_FALSE(place);
  CHECK(place.error().text.find("redis.master") != std::string::npos);
}

TEST_CASE("an immediate failure to connect to a sentinel is reported with its reason") {
  Sought world;
  world.terms.sentinels = {{"sentinel", 26379}};
  world.terms.names = [](const std::string&) { return std::vector<std::string>{"nonsense"}; };
  const auto place = world.find();
  REQUIRE_FALSE(place);
  CHECK(place.error().text == "sentinel nonsense:26379: expected a numeric address, got \"nonsense\"");
}

TEST_CASE("a new master is reported, and the current one is kept if the sentinels disagree") {
  Sought world;
  world.three.drop();
  world.terms.sentinels.pop_back();
  REQUIRE(world.find());
  std::optional<Endpoint> moved;
  const auto check = [&] {
    std::optional<Result<Place>> after;
    world.resolver->check([&moved](const Endpoint& master) { moved = master; });
    world.loop.runUntil([&] { return moved.has_value(); }, Duration(300));
  };
  check();
  CHECK_FALSE(moved);
  world.one.master = {"10.0.0.2", "6379"};
  check();
  CHECK_FALSE(moved);
  world.two.master = {"10.0.0.2", "6379"};
  check();
  REQUIRE(moved);
  CHECK(moved->host == "10.0.0.2");
}

TEST_CASE("all addresses of a host are tried, and the working one is preferred afterward") {
  Sought world;
  world.terms.sentinels.clear();
  world.terms.servers = {{"redis", 6379}};
  world.terms.names = [](const std::string&) { return std::vector<std::string>{"10.0.0.1", "10.0.0.2"}; };
  CHECK(world.find()->address == "10.0.0.1");
  CHECK(world.find()->address == "10.0.0.2");
  world.resolver->settle();
  CHECK(world.find()->address == "10.0.0.2");
  CHECK(world.find()->address == "10.0.0.1");
  world.resolver->settle();
  CHECK(world.resolver->leave());
  CHECK(world.find()->address == "10.0.0.2");
}
