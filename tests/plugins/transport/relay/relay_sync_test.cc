#include <algorithm>
#include <doctest/doctest.h>
#include <utility>

#include "relay_world.h"
#include "transport/relay/syncs.h"

using namespace sse;
using namespace std::chrono_literals;
using conformance::PollLoop;
using test::Node;

namespace {

/// Makes `node` answer the upgrade as a v1 node does.
void speakV1(Node& node) {
  node.listener.protocols = {"sse-relay/1"};
  node.listener.refusal = "HTTP/1.1 404 Not Found\r\nContent-Type: application/problem+json\r\n\r\n";
}

/// Lets time pass, in steps in which links show that they live, until `done`. Returns the seconds.
int secondsUntil(PollLoop& loop, const std::function<bool()>& done) {
  int quarters = 0;
  for (; quarters < 240 && !done(); ++quarters) {
    loop.skip(250ms);
    for (int turns = 0; turns < 10; ++turns) loop.turn(1);
  }
  return quarters / 4;
}

std::uint64_t refillsOf(Node& node) { return node.host.metrics().counter("sse_relay_refills_total", "").value(); }

void publishMuch(Node& node) {
  for (int i = 0; i < 40; ++i) node.publish(std::string(1 << 20, 'x'));
}

/// Copying those 40 MiB takes seconds of CPU time with ThreadSanitizer, and the machine may be busy.
constexpr Duration kCopyTimeout{60'000};

}  // namespace

TEST_CASE("a new node copies everything from one peer and only the rest from the others") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  connect(loop, a, b);
  a.ready();
  b.ready();
  a.publish("a1");
  b.publish("b1");
  REQUIRE(loop.runUntil([&] { return a.has("b1") && b.has("a1"); }));
  const auto dead = conformance::tagOf("dead");
  a.host.journal().keepCheckpoint({dead, 7, {{dead, 7}}});
  b.host.journal().keepCheckpoint({dead, 7, {{dead, 7}}});
  Node c(loop, "c", "cccc");
  c.add(a);
  c.add(b);
  REQUIRE(loop.runUntil([&] { return c.filledFrom(a) && c.filledFrom(b); }));
  CHECK(c.has("a1"));
  CHECK(c.has("b1"));
  CHECK(c.repeats == 0);
  CHECK(c.host.journal().checkpointOf(dead, 8).has_value());
  b.publish("b2");
  a.publish("a2");
  REQUIRE(loop.runUntil([&] { return c.has("b2") && c.has("a2"); }));
  CHECK(c.repeats == 0);
}

TEST_CASE("a new node learns what its source has lost before it receives the later events") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  a.ready();
  for (const auto* body : {"1", "2", "3"}) a.publish(body);
  a.journal().forget(2);
  SUBCASE("from a current node") {}
  SUBCASE("from a v1 node, which reports it afterwards") {
    speakV1(a);
    a.journal().setFloors({{a.tag(), 2}}, 0);
  }
  Node c(loop, "c", "cccc");
  c.add(a);
  REQUIRE(loop.runUntil([&] { return c.filledFrom(a); }));
  CHECK(c.journal().bodies() == std::vector<std::string>{"hole aaaa0000 2", "data: 3\n"});
}

TEST_CASE("a node is not a source during its first sync, but is queried once it reports more events") {
  PollLoop loop;
  PollLoop sources;  // stands still while d asks c, so that the sync of c is not over before
  Node a(sources, "a", "aaaa");
  a.ready();
  publishMuch(a);
  Node c(loop, "c", "cccc");
  Node d(loop, "d", "dddd");
  c.add(a);
  REQUIRE(loop.runUntil([&] { return sources.turn(0), c.journal().size() > 0; }, kCopyTimeout));
  c.ready();
  d.add(c);
  REQUIRE(loop.runUntil([&] { return d.filledFrom(c); }, kCopyTimeout));
  CHECK(refillsOf(d) > 0);
  CHECK(d.journal().size() > 0);
  REQUIRE(loop.runUntil([&] { return sources.turn(0), d.journal().size() == 40; }, kCopyTimeout));
}

TEST_CASE("if the source dies, the next one sends only the missing events") {
  PollLoop loop;
  Node b(loop, "b", "bbbb");
  Node c(loop, "c", "cccc");
  const auto syncs = c.host.bus().record<SyncChanged>();
  {
    Node a(loop, "a", "aaaa");
    connect(loop, a, b);
    a.ready();
    b.ready();
    publishMuch(a);
    REQUIRE(loop.runUntil([&] { return b.journal().size() == 40; }, kCopyTimeout));
    c.add(a);
    REQUIRE(loop.runUntil([&] { return c.journal().size() > 2; }, kCopyTimeout));
    c.add(b);
  }
  REQUIRE(loop.runUntil([&] { return c.filledFrom(b); }, kCopyTimeout));
  CHECK(c.journal().size() == 40);
  CHECK(c.repeats <= 1);  // the last one may still be on the bus when the next source is asked
  CHECK(syncs->front().running);
  CHECK_FALSE(syncs->back().running);
}

TEST_CASE("an interrupted copy from a v1 node is discarded") {
  PollLoop loop;
  Node c(loop, "c", "cccc");
  const auto& received = c.host.metrics().counter("sse_relay_events_received_total", "");
  {
    Node a(loop, "a", "aaaa");
    speakV1(a);
    a.ready();
    publishMuch(a);
    c.add(a);
    REQUIRE(loop.runUntil([&] { return received.value() > 0; }, kCopyTimeout));
  }
  REQUIRE(loop.runUntil([&] { return !c.host.log().lines("relay-link-lost").empty(); }, kCopyTimeout));
  CHECK(c.journal().size() == 0);
}

TEST_CASE("if a copy from a v1 node exceeds the budget, its oldest part becomes a lost range") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node c(loop, "c", "cccc");
  speakV1(a);
  a.ready();
  publishMuch(a);
  c.journal().setBudget(7 << 19);
  c.add(a);
  REQUIRE(loop.runUntil([&] { return c.filledFrom(a); }, kCopyTimeout));
  CHECK(c.holes == std::vector<Identity>{{a.tag(), 37}});
  CHECK(c.journal().size() == 4);
}

TEST_CASE("a node that became ready alone copies the history from the first peer that it meets") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  a.ready();
  b.ready();
  a.publish("old");
  loop.turn();
  loop.skip(5min);
  b.add(a);
  REQUIRE(loop.runUntil([&] { return b.filledFrom(a); }));
  a.publish("new");
  REQUIRE(loop.runUntil([&] { return b.has("new"); }));
  CHECK(b.host.journal().bodies() == std::vector<std::string>{"data: old\n", "data: new\n"});
  CHECK(b.holes.empty());
}

TEST_CASE("two nodes that became ready alone exchange their events without waiting when they meet") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  for (auto* node : {&a, &b}) {
    node->ready();
    node->publish("old");
  }
  loop.turn();
  loop.skip(5min);
  connect(loop, a, b);
  REQUIRE(loop.runUntil([&] { return a.count("old") == 2 && b.count("old") == 2; }));
  a.publish("from a");
  b.publish("from b");
  REQUIRE(loop.runUntil([&] { return a.has("from b") && b.has("from a"); }));
}

TEST_CASE("a dead node's events that reached only one peer are forwarded to the others") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  Node c(loop, "c", "cccc");
  std::pair<int, int> within{0, 10};
  SUBCASE("at once") {}
  SUBCASE("after 15 s, if that is a v1 node") {
    speakV1(b);
    within = {14, 30};
  }
  for (auto* node : {&a, &b, &c}) node->ready();
  connect(loop, b, c);
  connect(loop, a, b);
  connect(loop, a, c);
  a.publish("to both");
  REQUIRE(loop.runUntil([&] { return b.has("to both") && c.has("to both"); }));
  c.remove(a);
  REQUIRE(loop.runUntil([&] { return !a.host.log().lines("relay-feed-ended").empty(); }));
  a.publish("to b alone");
  REQUIRE(loop.runUntil([&] { return b.has("to b alone"); }));
  a.stop();
  const int seconds = secondsUntil(loop, [&] { return c.has("to b alone"); });
  CHECK(seconds >= within.first);
  CHECK(seconds <= within.second);
  CHECK(c.repeats == 0);
  CHECK(refillsOf(c) == 1);
}

TEST_CASE("a linked node's events are requested from a peer only after a second of silence on its link") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  Node c(loop, "c", "cccc");
  connect(loop, b, c);
  connect(loop, a, b);
  connect(loop, a, c);
  const auto begun = loop.now();
  a.publish("1");
  REQUIRE(loop.runUntil([&] { return b.has("1") && c.has("1"); }));
  c.journal().take(conformance::FakeJournal::Entry{.id = {a.tag(), 2}, .channel = "c", .body = "data: 2\n"}.view());
  secondsUntil(loop, [&] { return refillsOf(b) > 0; });
  CHECK(loop.now() - begun >= relay::Syncs::kStalledAfter);
  CHECK(loop.runUntil([&] { return b.has("2"); }));
}

TEST_CASE("a node that may have forgotten epochs requests new ones, but not old ones that it does not know") {
  PollLoop loop;
  Node a(loop, "a", "aaaa");
  Node b(loop, "b", "bbbb");
  const auto take = [](Node& node, std::size_t epoch, std::uint64_t number) {
    const Identity id{conformance::tagOf(std::to_string(1000 + epoch)), number};
    node.journal().take(conformance::FakeJournal::Entry{.id = id, .channel = "c"}.view());
  };
  constexpr auto kMany = relay::Syncs::kCrowded;
  for (std::size_t epoch = 0; epoch < kMany; ++epoch) take(b, epoch, 1);
  take(a, kMany, 1);
  b.add(a);
  REQUIRE(loop.runUntil([&] { return b.filledFrom(a); }));
  take(a, kMany + 1, 2);
  secondsUntil(loop, [&] { return b.journal().size() > kMany; });
  CHECK(b.journal().entries().back().id.number == 2);
  CHECK(b.journal().size() == kMany + 1);
}
