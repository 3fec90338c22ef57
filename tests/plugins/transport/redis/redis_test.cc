#include "transport/redis/redis.h"

#include <doctest/doctest.h>

#include "redis_stub.h"
#include "settings_text.h"
#include "sse/conformance/fake_host.h"

using namespace sse;
using sse::conformance::FakeHost;
using sse::conformance::PollLoop;
using sse::test::RedisStub;

namespace {

/// A node with the plugin, and the server that it uses.
struct World {
  PollLoop loop;
  RedisStub server{loop};
  FakeHost host{loop, "n1", "aaaaaaaa"};
  redis::Redis plugin;
  std::shared_ptr<std::vector<EventsTaken>> taken = host.bus().record<EventsTaken>();
  std::shared_ptr<std::vector<PeerEvents>> arrived = host.bus().record<PeerEvents>();

  explicit World(const nlohmann::json& changed = {}) {
    nlohmann::json settings = {{"redis.servers", {server.address()}}};
    if (!changed.is_null()) settings.update(changed);
    REQUIRE(plugin.configure(host, test::settingsWith(settings)).ok());
    REQUIRE(plugin.start().ok());
  }
  ~World() { plugin.stop(); }

  void start() {
    REQUIRE(loop.runUntil([&] { return plugin.ready().ready; }));
  }
  /// Publishes one event.
  void offer(std::uint64_t ticket = 1) {
    EventsOffered message{.first = ticket, .batch = {}};
    message.batch.events.emplace_back().channel = "news";
    host.bus().publish(std::move(message));
  }
  /// Publishes one event, which the server stores as number 7. The feed has asked twice since, and got nothing.
  void storeUnread() {
    start();
    server.append = [](const auto&) { return "*1\r\n:7\r\n"; };
    offer();
    REQUIRE(loop.runUntil([&] { return !server.appended.empty(); }));
    REQUIRE(loop.runUntil([&, before = server.reads] { return server.reads > before + 2; }));
    CHECK(taken->empty());
  }
  EventsTaken::Outcome outcome() {
    REQUIRE(loop.runUntil([&] { return !taken->empty(); }));
    REQUIRE(taken->front().outcomes.size() == 1);
    return taken->front().outcomes.front();
  }
};

/// Entry 7 of the log: the event of ticket 1.
std::string entry() {
  return "*1\r\n*2\r\n" + test::bulk("7-1") + test::array({"event", "news", "by", "aaaaaaaa.1", "body", "data: 1\n"});
}

}  // namespace

TEST_CASE("a publisher gets the number once the event has been read back") {
  World world;
  world.storeUnread();
  world.server.entries = entry();
  CHECK(world.outcome().id.number == 7);
  CHECK(world.arrived->size() == 1);
}

TEST_CASE("a publisher gets the number of an event that the log has dropped before the node read it") {
  World world;
  world.storeUnread();
  world.server.lost = 7;
  world.server.entries = "*0\r\n";
  CHECK(world.outcome().id.number == 7);
}

TEST_CASE("a publish whose response was lost is found in the log") {
  World world;
  world.start();
  world.server.append = [&](const auto&) {
    world.server.last = 7;
    world.server.entries = entry();
    world.server.drop();
    return "";
  };
  world.offer();
  CHECK(world.outcome().id.number == 7);
  CHECK(world.server.appended.size() == 1);
}

TEST_CASE("a publish whose response was lost and that is not in the log is rejected, and never sent again") {
  World world;
  world.start();
  world.server.append = [&](const auto&) {
    world.server.drop();
    return "";
  };
  world.offer();
  const auto outcome = world.outcome();
  CHECK(outcome.id.number == 0);
  CHECK(outcome.problem.code == Code::Unavailable);
  CHECK(outcome.problem.text.find("retry with the same Idempotency-Key") != std::string::npos);
  CHECK(world.server.appended.size() == 1);
}

TEST_CASE("a publish that Redis rejected temporarily is retried") {
  World world;
  world.start();
  world.server.append = [&](const auto&) {
    if (world.server.appended.size() == 1) return "-READONLY You can't write against a read only replica.\r\n";
    world.server.entries = entry();
    return "*1\r\n:7\r\n";
  };
  world.offer();
  CHECK(world.outcome().id.number == 7);
  CHECK(world.server.appended.size() == 2);
}

TEST_CASE("publishes that Redis rejected in two calls are sent again in their order") {
  World world;
  world.start();
  world.server.append = [&](const auto&) { return world.server.appended.size() <= 2 ? "-OTHERLOG\r\n" : ""; };
  world.offer(1);
  world.offer(2);
  REQUIRE(world.loop.runUntil([&] { return world.server.appended.size() == 3; }));
  auto publishes = world.server.appended.back();
  std::erase_if(publishes, [](const std::string& word) { return !word.starts_with("aaaaaaaa."); });
  CHECK(publishes == RedisStub::Words{"aaaaaaaa.1", "aaaaaaaa.2"});
}

TEST_CASE("a queued publish fails with the backlog as its reason, not with an earlier error") {
  World world(nlohmann::json{{"redis.timeout", 100}});
  world.start();
  for (const auto ticket : {1U, 2U, 3U}) world.offer(ticket);
  std::string problem;
  REQUIRE(world.loop.runUntil([&] {
    if (!world.taken->empty() && world.taken->back().outcomes.back().ticket == 3) {
      problem = world.taken->back().outcomes.back().problem.text;
    }
    return !problem.empty();
  }));
  CHECK(problem == "redis: the event is not stored: too many events are waiting for storage");
}

TEST_CASE("a master without replicas is left for the one that the sentinels name") {
  World world;
  RedisStub sentinel(world.loop);
  RedisStub old(world.loop);
  const auto is = [&sentinel](const RedisStub& server) {
    const auto address = server.address();
    sentinel.master = {address.substr(0, address.find(':')), address.substr(address.find(':') + 1)};
  };
  is(old);
  redis::Redis plugin;
  world.plugin.stop();
  REQUIRE(plugin.configure(world.host, test::settingsWith({{"redis.sentinels", {sentinel.address()}}})).ok());
  REQUIRE(plugin.start().ok());
  REQUIRE(world.loop.runUntil([&] { return plugin.ready().ready; }));
  old.append = [&](const auto&) {
    is(world.server);
    return "-NOREPLICAS Not enough good replicas to write.\r\n";
  };
  world.server.append = [&](const auto&) {
    world.server.entries = entry();
    return "*1\r\n:7\r\n";
  };
  world.offer();
  CHECK(world.outcome().id.number == 7);
  CHECK(old.appended.size() == 1);
  plugin.stop();
}

TEST_CASE("a server that rejects writes causes one warning, until writes have succeeded for some seconds") {
  for (const std::string problem :
       {"OOM command not allowed", "MISCONF Errors writing to the AOF file", "NOREPLICAS Not"}) {
    World world;
    const auto warned = world.host.bus().record<Warned>();
    const auto ended = world.host.bus().record<WarningEnded>();
    world.start();
    world.server.problem = problem;
    REQUIRE(world.loop.runUntil([&] { return !warned->empty(); }));
    CHECK(warned->front().id == "redis-away");
    CHECK(warned->front().text.find(problem) != std::string::npos);
    CHECK(world.plugin.ready().ready);
    world.server.problem.clear();
    world.loop.skip(Duration(1'000));
    REQUIRE(world.loop.runUntil([&, before = world.server.polls] { return world.server.polls > before + 1; }));
    CHECK(ended->empty());
    world.loop.skip(Duration(5'000));
    REQUIRE(world.loop.runUntil([&] { return !ended->empty(); }));
    CHECK(warned->size() == 1);
  }
}

TEST_CASE("a rejected publish fails at once, and its reason is reported") {
  World world;
  const auto warned = world.host.bus().record<Warned>();
  world.start();
  world.server.append = [](const auto&) { return "-OOM command not allowed. script: 9f54, on @user_script:59.\r\n"; };
  world.offer();
  CHECK(world.outcome().problem.text == "redis: OOM command not allowed.");
  REQUIRE(world.loop.runUntil([&] { return !warned->empty(); }));
  CHECK(warned->front().text.find("OOM") != std::string::npos);
}

TEST_CASE("a silent server is disconnected, and the publish times out") {
  World world;
  world.start();
  world.offer();
  REQUIRE(world.loop.runUntil([&] { return !world.server.appended.empty(); }));
  world.loop.skip(Duration(10'000));
  CHECK(world.outcome().problem.code == Code::Unavailable);
}

TEST_CASE("an unsuitable server is not used, and the reason is reported") {
  for (const auto& [line, reason] :
       {std::pair{"redis_mode:sentinel", "redis.sentinels"}, std::pair{"server_mode:sentinel", "redis.sentinels"},
        std::pair{"redis_version:6.2.7", "Redis 7 or newer"}, std::pair{"role:slave", "a replica"},
        std::pair{"loading:1", "loading"}}) {
    World world;
    world.server.info += std::string(line) + "\r\n";
    REQUIRE(world.loop.runUntil([&] { return world.plugin.ready().reason.find(reason) != std::string::npos; }));
    CHECK_FALSE(world.plugin.ready().ready);
  }
}
