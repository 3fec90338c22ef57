#include "api/refusals.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_logger.h"

using namespace sse;
using namespace sse::api;
using namespace std::chrono_literals;

namespace {

constexpr const char* kId = "request-refused";
const Clock::time_point kStart{1h};

struct World {
  conformance::FakeLogger log;
  Refusals refusals;

  void add(std::string_view reason, Clock::time_point now, std::string_view path = "/publish/news",
           std::string_view method = "POST") {
    refusals.add(log, {401, reason, method, path, "192.0.2.7"}, now);
  }
  /// Of the last line.
  std::string field(const char* name) { return log.lines(kId).back().fields[name]; }
};

}  // namespace

TEST_CASE("a reason is logged at once, and then once a minute with a count") {
  World world;
  for (int i = 0; i < 5; ++i) world.add("no token", kStart + i * 1s);
  REQUIRE(world.log.lines(kId).size() == 1);
  CHECK(world.log.lines(kId)[0].text == "no token");
  CHECK(world.field("count") == "1");
  CHECK(world.field("status") == "401");
  CHECK(world.field("method") == "POST");
  CHECK(world.field("path") == "/publish/news");
  CHECK(world.field("address") == "192.0.2.7");
  world.refusals.tell(world.log, kStart + 59s);
  CHECK(world.log.lines(kId).size() == 1);
  world.refusals.tell(world.log, kStart + 60s);
  REQUIRE(world.log.lines(kId).size() == 2);
  CHECK(world.field("count") == "4");
  world.add("no token", kStart + 61s);
  CHECK(world.log.lines(kId).size() == 2);
  world.refusals.tell(world.log, kStart + 120s);
  CHECK(world.log.lines(kId).size() == 3);
  world.refusals.tell(world.log, kStart + 180s);
  CHECK(world.log.lines(kId).size() == 3);
  world.add("no token", kStart + 181s);
  CHECK(world.log.lines(kId).size() == 4);
}

TEST_CASE("pending rejection counts are logged when the node stops") {
  World world;
  for (int i = 0; i < 3; ++i) world.add("no token", kStart);
  world.refusals.tell(world.log, kStart, true);
  REQUIRE(world.log.lines(kId).size() == 2);
  CHECK(world.field("count") == "2");
}

TEST_CASE("client-controlled rejection reasons cannot fill the log or the memory") {
  World world;
  for (std::size_t i = 0; i < 10 * Refusals::kMaxReasons; ++i) world.add(std::string(i, 'r'), kStart);
  CHECK(world.log.lines(kId).size() == Refusals::kMaxReasons + 1);
  CHECK(world.log.lines(kId).back().text.find("other reasons") == 0);
  world.refusals.tell(world.log, kStart + 60s);
  CHECK(world.field("count") == std::to_string(9 * Refusals::kMaxReasons - 1));
  CHECK(world.refusals.rows().size() == Refusals::kMaxReasons + 1);
  const std::string endless(100'000, 'x');
  world.refusals.tell(world.log, kStart + 120s);
  world.add(endless, kStart + 121s, endless);
  CHECK(world.log.lines(kId).back().text.size() == Refusals::kMaxText + 3);
  CHECK(world.field("path").size() == Refusals::kMaxText + 3);
}

TEST_CASE("reasons that differ in numbers or names count as one, and the last one is shown") {
  World world;
  world.add("body: byte 7: expected a colon", kStart);
  world.add("body: byte 19: expected a colon", kStart + 1s);
  world.add("client: \"ann\" is connected", kStart + 2s);
  world.add("client: \"bob\" is connected", kStart + 3s);
  CHECK(world.log.lines(kId).size() == 2);
  const auto rows = world.refusals.rows();
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].reason == "client: \"bob\" is connected");
  CHECK(rows[1].reason == "body: byte 19: expected a colon");
  CHECK(rows[1].count == 2);
}

TEST_CASE("permission errors of publishers and subscribers are counted separately") {
  World world;
  world.add("no right", kStart);
  world.add("no right", kStart, "/subscribe/other", "GET");
  const auto rows = world.refusals.rows();
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].path != rows[1].path);
  CHECK(rows[0].count == 1);
}

TEST_CASE("each rejected origin is logged, because each must be allowed separately") {
  World world;
  for (const auto* port : {"3000", "5173"}) world.add("origin: got \"http://localhost:" + std::string(port), kStart);
  CHECK(world.log.lines(kId).size() == 2);
}

TEST_CASE("a reason is listed for minutes after its last request, with its total count") {
  World world;
  for (const auto when : {0s, 100s, 200s}) {
    world.add("no token", kStart + when);
    world.refusals.tell(world.log, kStart + when + 60s);
  }
  world.refusals.tell(world.log, kStart + 499s);
  REQUIRE(world.refusals.rows().size() == 1);
  CHECK(world.refusals.rows()[0].count == 3);
  world.refusals.tell(world.log, kStart + 500s);
  CHECK(world.refusals.rows().empty());
}

TEST_CASE("a token that became a part of the path is not shown") {
  World world;
  world.add("no token", kStart, "/subscribe/news&access_token=eyJh");
  CHECK(world.field("path") == "/subscribe/news&access_token");
  world.add("another", kStart, "/subscribe/news%3Faccess_token%3DeyJh");
  CHECK(world.field("path") == "/subscribe/news%3Faccess_token");
}
