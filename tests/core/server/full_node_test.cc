#include <deque>

#include "core/server/frames.h"
#include "core/server/world.h"

using namespace sse;

namespace {

bool closes(const test::Client& client) { return client.text.find("Connection: close") != std::string::npos; }

/// Sends one request, and returns its status code.
int statusFrom(test::Client& client, const std::string& request) {
  client.text.clear();
  client.send(request);
  REQUIRE(client.readUntil("]"));
  return std::stoi(client.text.substr(9, 3));
}

std::string emptyPublish() { return "POST /publish HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n"; }

}  // namespace

TEST_CASE("at the connection limit, publishers may keep half of the reserve, and the others are still served") {
  test::ServerWorld world({}, {.connections = 1, .per_address = 0, .reserve = 4});
  auto subscriber = world.connect();
  test::ServerWorld::keepBusy(subscriber);
  std::deque<test::Client> publishers;
  for (const bool is_kept : {true, true, false}) {
    CHECK(statusFrom(publishers.emplace_back(world.port), emptyPublish()) == 200);
    CHECK(closes(publishers.back()) == !is_kept);
  }
  CHECK(statusFrom(publishers[0], emptyPublish()) == 200);
  CHECK(statusFrom(publishers[0], test::get("/subscribe")) == 503);
  CHECK(publishers[0].readToEnd());
}

TEST_CASE("a publisher's idle connection is not closed to make room for a subscriber") {
  test::ServerWorld world({}, {.connections = 1, .per_address = 0, .reserve = 4});
  test::Client backend(world.port);
  CHECK(statusFrom(backend, emptyPublish()) == 200);
  test::Client subscriber(world.port);
  CHECK(statusFrom(subscriber, test::get("/subscribe")) == 503);
  CHECK(statusFrom(backend, emptyPublish()) == 200);
}

TEST_CASE("a publisher's connection still ends after limits.idle_time") {
  server::ServerSettings settings;
  settings.idle_time_ms = 100;
  test::ServerWorld world(settings);
  test::Client backend(world.port);
  CHECK(statusFrom(backend, emptyPublish()) == 200);
  CHECK(backend.readToEnd());
  world.waitFor([&] { return world.metrics.limited_idle_time.value() == 1; });
}

TEST_CASE("unfinished requests in the reserve make room for a new connection") {
  server::ServerSettings settings;
  settings.header_time_ms = settings.body_time_ms = 600'000;
  for (const std::string unfinished : {"", "GET /x HT", "POST /x HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\n",
                                       "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"}) {
    test::ServerWorld world(settings, {.connections = 1, .per_address = 0, .reserve = 4});
    auto subscriber = world.connect();
    subscriber.send(test::get("/hold"));
    world.waitForHeld();
    std::deque<test::Client> silent;
    for (int i = 0; i < 40; ++i) silent.emplace_back(world.port).send(unfinished);
    test::Client backend(world.port);
    CHECK(statusFrom(backend, emptyPublish()) == 200);
    world.on([&] {
      CHECK(world.metrics.unfinished_closed.value() >= 36);
      CHECK(world.server.find(world.answers.held) != nullptr);
    });
  }
}

TEST_CASE("a node that is short of memory rejects new subscribers first, and serves publishers and probes") {
  test::ServerWorld world({}, {}, 100 * test::kMiB);
  test::Client connected(world.port);
  CHECK(statusFrom(connected, test::get("/subscribe")) == 200);
  world.memory.fillTo(84);
  test::Client newcomer(world.port);
  CHECK(statusFrom(newcomer, test::get("/subscribe")) == 503);
  CHECK(closes(newcomer));
  CHECK(statusFrom(connected, test::get("/subscribe")) == 200);
  test::Client probe(world.port);
  CHECK(statusFrom(probe, test::get("/readyz")) == 200);

  world.memory.fillTo(92);
  CHECK(statusFrom(connected, test::get("/subscribe")) == 503);
  test::Client backend(world.port);
  CHECK(statusFrom(backend, emptyPublish()) == 200);
  CHECK_FALSE(closes(backend));
}

TEST_CASE("a connection in the reserve is admitted if there is room by the time its request arrives") {
  test::ServerWorld world({}, {}, 100 * test::kMiB);
  world.memory.fillTo(84);
  test::Client subscriber(world.port);
  world.waitFor([&] { return world.metrics.accepted.value() == 1; });
  world.memory.fillTo(50);
  CHECK(statusFrom(subscriber, test::get("/subscribe")) == 200);
  CHECK_FALSE(closes(subscriber));
}

TEST_CASE("a nearly exhausted node rejects a large body with 503, in both protocols") {
  test::ServerWorld world({}, {}, 100 * test::kMiB);
  world.memory.fillTo(92);
  const std::string beginning(40'000, 'x');
  test::Client first(world.port);
  first.send("POST /publish HTTP/1.1\r\nHost: h\r\nContent-Length: 500000\r\n\r\n" + beginning);
  REQUIRE(first.readUntil(server::kNoBufferRoom));
  CHECK(first.text.starts_with("HTTP/1.1 503"));
  CHECK(first.text.find("Retry-After: ") != std::string::npos);

  test::Client second(world.port);
  test::Frames frames(second);
  second.send(test::Frames::head(1, "POST", "/publish", false, {{"content-length", "500000"}}));
  frames.send(1, beginning);
  CHECK(frames.answer(1).find(server::kNoBufferRoom) != std::string::npos);
  world.waitFor([&] { return world.memory.budget.buffers().used() == 0; });
}
