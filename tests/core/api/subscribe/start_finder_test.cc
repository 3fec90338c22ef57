#include <doctest/doctest.h>

#include "core/api/world.h"

using namespace sse;
using namespace sse::test;

namespace {

struct Returning : ApiWorld {
  Returning() { auth.decision = decisionOf(Decision::Verdict::Allow); }

  Client come(const std::string& last_event_id) {
    Client client(port);
    client.send("GET /subscribe/c HTTP/1.1\r\nHost: h\r\nLast-Event-ID: " + last_event_id + "\r\n\r\n");
    return client;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Returning, "a client from another node starts at its own ID and receives the events that it missed") {
  on([this] {
    for (std::uint64_t i = 1; i <= 3; ++i) {
      book.fromPeer(kPeer, i, "c", "data: " + std::to_string(i) + "\n");
    }
    store.keep({kPeer, 1, {{kPeer, 1}}}, loop.now());
  });
  auto client = come("2-peer0000");
  REQUIRE(client.readUntil("data: 3"));
  CHECK(client.text.find("Last-Event-ID: 2-peer0000\r\n") != std::string::npos);
  CHECK(client.text.find("id: 2-peer0000\n") != std::string::npos);
  CHECK(client.text.find("data: 2") == std::string::npos);
  CHECK(client.text.find("event: gap") == std::string::npos);
  CHECK(counters.resumed.value() == 1);
  CHECK(counters.resumed_elsewhere.value() == 1);
}

TEST_CASE_FIXTURE(Returning,
                  "a client that waits for the peers is counted once, and receives a gap if none knows its ID") {
  auto client = come("2-peer0000");
  waitForQuestion();
  CHECK(counters.resumed.value() == 0);
  answerQuestion();
  REQUIRE(client.readUntil("\"oldest_id\""));
  CHECK(client.text.find(R"("last_event_id":"2-peer0000","reason":"unknown-position")") != std::string::npos);
  // If the stream breaks before the gap, it is told again.
  CHECK(client.text.find("Last-Event-ID: 2-peer0000\r\n") != std::string::npos);
  CHECK(client.text.find("id: 2-peer0000\n") != std::string::npos);
  CHECK(counters.resumed.value() == 1);
  CHECK(counters.resumed_elsewhere.value() == 0);
}
