#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "core/api/world.h"

using namespace sse;
using namespace sse::test;

namespace {

struct PollWorld : ApiWorld {
  PollWorld() { auth.decision = decisionOf(Decision::Verdict::Allow); }

  void add(std::string_view data) {
    on([&] { book.publish("c", data); });
  }
  void waitForStreams(std::size_t count) {
    waitFor([&] { return streamer.size() == count; });
  }
};

std::string pollRequest(const std::string& query) {
  return "GET /events?channel=c" + query + " HTTP/1.1\r\nHost: h\r\n\r\n";
}

nlohmann::json pollAnswer(Client& client) {
  REQUIRE(client.readUntil(R"(,"last_event_id":)"));
  REQUIRE(client.read([&] { return client.text.ends_with("\"}"); }));
  return nlohmann::json::parse(client.text.substr(client.text.find("\r\n\r\n")));
}

nlohmann::json polled(const PollWorld& world, const std::string& query) {
  Client client(world.port);
  client.send(pollRequest(query));
  return pollAnswer(client);
}

std::string behindPoll(const nlohmann::json& answer) {
  return "&last_event_id=" + answer["last_event_id"].get<std::string>();
}

/// Starts a poll with a timeout of two minutes, disconnects, and returns how long the poll existed.
Clock::duration lifetimeOfAbandonedPoll() {
  PollWorld world;
  Client client(world.port);
  const auto begin = Clock::now();
  client.send(pollRequest("&wait=2m"));
  world.waitForStreams(1);
  SUBCASE("the client closes") { client.close(); }
  SUBCASE("the client resets") { client.abort(); }
  world.waitForStreams(0);
  return Clock::now() - begin;
}

}  // namespace

TEST_CASE("a poll without an ID returns the position, and the next poll returns the events since then") {
  PollWorld world;
  world.add("before");
  const auto first = polled(world, "");
  CHECK(first["events"].empty());
  world.add("since");
  const auto second = polled(world, behindPoll(first));
  REQUIRE(second["events"].size() == 1);
  CHECK(second["events"][0]["data"] == "since");
  CHECK(polled(world, behindPoll(second))["events"].empty());
}

TEST_CASE("a waiting poll returns at the next event or at its timeout") {
  PollWorld world;
  Client client(world.port);
  client.send(pollRequest("&wait=1m"));
  world.waitForStreams(1);
  world.add("news");
  CHECK(pollAnswer(client)["events"][0]["data"] == "news");
  CHECK(polled(world, "&wait=20ms")["events"].empty());
}

TEST_CASE("a poll ends at about a mebibyte, and the next ones have the rest") {
  PollWorld world;
  auto limits = channel::Limits();
  limits.history_bytes = 16 << 20;
  world.on([&] { world.book.journal.setLimits(limits); });
  auto answer = polled(world, "");
  for (char letter = 'a'; letter < 'k'; ++letter) world.add(std::string(400'000, letter));
  std::string letters;
  for (answer = polled(world, behindPoll(answer)); !answer["events"].empty();
       answer = polled(world, behindPoll(answer))) {
    CHECK(answer["events"].size() < 10);
    for (const auto& event : answer["events"]) letters += event["data"].get<std::string>().front();
  }
  CHECK(letters == "abcdefghij");
}

TEST_CASE("a poll that waits ends with its client, not with its timeout") {
  CHECK(lifetimeOfAbandonedPoll() < std::chrono::minutes(2) - std::chrono::seconds(1));
}

TEST_CASE("a poll that waits ends within seconds of its client" * doctest::test_suite("timing")) {
  CHECK(lifetimeOfAbandonedPoll() < std::chrono::seconds(10));
}

TEST_CASE("a poll without a wait responds to a client that has half-closed its connection") {
  const PollWorld world;
  Client client(world.port);
  client.send(pollRequest(""));
  client.endSending();
  CHECK(pollAnswer(client)["events"].empty());
}
