#include "presence/exchange.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_logger.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;
using namespace sse::presence;

namespace {

struct Node;

/// What carries notices between nodes, and loses some when told to.
struct Transport {
  conformance::FakeLoop loop;
  std::vector<Node*> nodes;
  std::size_t bytes = 0;  ///< of the largest notice
  std::size_t notices = 0;
};

struct Node {
  Node(Transport& transport, const char* name, ArrivingLists::Memory memory = {})
      : transport(transport), tag(conformance::tagOf(name)), memory(std::move(memory)) {
    transport.nodes.push_back(this);
    sending = bus.subscribe<NoticeSent>([this](const NoticeSent& notice) { carry(notice.text); });
    bus.publish(LogChanged{LogChanged::State::Current});
  }
  ~Node() { std::erase(transport.nodes, this); }
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void carry(const std::string& text) {
    transport.bytes = std::max(transport.bytes, text.size());
    ++transport.notices;
    if (cut) return;
    for (auto* node : transport.nodes) {
      if (!node->cut) node->bus.publish(NoticeArrived{text});
    }
  }
  void join(const std::string& client, bool here = true) { presence.note({{"room/1", client, 1}}, here, false); }
  /// The clients that this node lists, with a space before each.
  [[nodiscard]] std::string listed() const {
    std::string names;
    for (const auto& client : presence.roster().page("room/1", "", 100'000).clients) names += " " + client.client;
    return names;
  }

  Transport& transport;
  const Tag tag;
  const ArrivingLists::Memory memory;
  conformance::FakeBus bus{transport.loop};
  conformance::FakeMetrics metrics;
  conformance::FakeLogger log;
  std::string told;
  bool settled = false;
  bool cut = false;
  Presence presence{{.own = tag,
                     .bus = bus,
                     .control = transport.loop,
                     .metrics = metrics,
                     .channels = {"room/*"},
                     .max_reported = 1000,
                     .tell =
                         [this](const auto& moves) {
                           for (const auto& move : moves) told += (move.here ? " +" : " -") + move.client.client;
                         },
                     .memory = memory}};
  Exchange exchange{{tag, bus, transport.loop, presence, log, [this] { settled = true; }}};
  Registration sending;
};

constexpr Duration kSecond{1'000};

}  // namespace

TEST_CASE("every node lists all clients, and a new node has the list before it is ready") {
  Transport transport;
  Node a(transport, "a");
  Node b(transport, "b");
  transport.loop.advance(kSecond);
  a.join("ann");
  b.join("bob");
  transport.loop.advance(kSecond);
  Node late(transport, "c");
  while (!late.settled) transport.loop.advance(Duration(10));
  for (const auto* node : transport.nodes) CHECK(node->listed() == " ann bob");
  a.join("ann", false);
  transport.loop.advance(kSecond);
  for (const auto* node : transport.nodes) CHECK(node->listed() == " bob");
  CHECK(a.told + b.told + late.told == " +ann -ann +bob");
}

TEST_CASE("a single node finishes starting even if its notices are not echoed") {
  for (const bool cut : {false, true}) {
    Transport transport;
    Node node(transport, "a");
    node.cut = cut;
    transport.loop.advance(Duration(500));
    CHECK(node.settled == !cut);
    transport.loop.advance(Exchange::kTimeout);
    CHECK(node.settled);
  }
}

TEST_CASE("lists converge after lost notices, without false leave events") {
  Transport transport;
  Node a(transport, "a");
  Node b(transport, "b");
  Node c(transport, "c");
  transport.loop.advance(kSecond);
  for (const auto* name : {"ann", "bob", "cid"}) a.join(name);
  transport.loop.advance(kSecond);
  a.told.clear();
  b.cut = true;
  a.join("bob", false);
  a.join("dan");
  b.join("eve");
  transport.loop.advance(kSecond * 7);
  CHECK(b.listed() == " ann bob cid eve");
  b.cut = false;
  transport.loop.advance(Exchange::kBeat * 3);
  for (const auto* node : transport.nodes) CHECK(node->listed() == " ann cid dan eve");
  CHECK(a.told + b.told + c.told == " -bob +dan +eve");
}

TEST_CASE("a silent node's clients are removed, and restored when it sends notices again") {
  Transport transport;
  Node a(transport, "a");
  Node b(transport, "b");
  Node c(transport, "c");
  transport.loop.advance(kSecond);
  a.join("ann");
  c.join("cid");
  transport.loop.advance(kSecond);
  for (auto* node : transport.nodes) node->told.clear();
  c.cut = true;
  transport.loop.advance(Exchange::kSilence);
  CHECK(a.listed() == " ann cid");
  transport.loop.advance(Presence::kGrace + Exchange::kBeat * 2);
  CHECK(a.listed() == " ann");
  CHECK(b.listed() == " ann");
  // It hears not even itself, so it draws no conclusions.
  CHECK(c.listed() == " ann cid");
  CHECK(a.told + b.told + c.told == " -cid");
  c.cut = false;
  transport.loop.advance(Exchange::kBeat * 3);
  for (const auto* node : transport.nodes) CHECK(node->listed() == " ann cid");
  CHECK(a.told + b.told + c.told == " -cid +cid");
}

TEST_CASE("a node warns while its notices are not echoed, and afterward removes departed clients") {
  Transport transport;
  Node a(transport, "a");
  const auto ended = a.bus.record<WarningEnded>();
  {
    Node b(transport, "b");
    transport.loop.advance(kSecond);
    b.join("bob");
    transport.loop.advance(kSecond);
    a.cut = true;
  }
  transport.loop.advance(Exchange::kBeat * 4);
  CHECK(a.log.lines().empty());
  transport.loop.advance(kSecond * 60);
  CHECK(a.log.lines("presence-unheard").size() == 1);
  CHECK(a.listed() == " bob");
  CHECK(ended->empty());
  a.cut = false;
  transport.loop.advance(Exchange::kBeat);
  CHECK(ended->size() == 1);
  transport.loop.advance(Exchange::kSilence + Presence::kGrace + Exchange::kBeat * 2);
  CHECK(a.listed().empty());
  CHECK(ended->size() == 1);
}

TEST_CASE("a long list is sent slowly in bounded parts, and changes overtake it") {
  constexpr std::size_t kClients = 10'000;
  Transport transport;
  Node a(transport, "a");
  transport.loop.advance(kSecond);
  for (std::size_t i = 0; i < kClients; ++i) a.join("c" + std::to_string(i) + std::string(100, 'x'));
  transport.loop.advance(kSecond);
  Node b(transport, "b");
  transport.notices = 0;
  transport.loop.advance(Duration(30));
  const auto first = a.presence.roster().page("room/1", "", 1).clients.front().client;
  const auto last = "c9999" + std::string(100, 'x');
  for (const auto& gone : {first, last}) a.join(gone, false);
  a.join("new");
  transport.loop.advance(Duration(50));
  CHECK(b.presence.roster().count({"room/1", ""}) == 1);
  CHECK(transport.notices < 20);
  transport.loop.advance(kSecond);
  CHECK(b.listed() == a.listed());
  CHECK(b.presence.roster().count({"room/1", ""}) == kClients - 1);
  CHECK(transport.bytes < 2 * Exchange::kPart);
}

TEST_CASE("a new node waits for a list that takes longer than the timeout") {
  constexpr std::size_t kClients = 25'000;
  Transport transport;
  Node a(transport, "a");
  transport.loop.advance(kSecond);
  const std::string channel = "room/" + std::string(2000, 'x');
  for (std::size_t i = 0; i < kClients; ++i) a.presence.note({{channel, std::to_string(i), 1}}, true, false);
  transport.loop.advance(kSecond);
  const auto began = transport.loop.now();
  Node b(transport, "b");
  while (!b.settled) transport.loop.advance(Duration(50));
  CHECK(transport.loop.now() - began > Exchange::kTimeout);
  CHECK(b.presence.roster().size() == kClients);
}

TEST_CASE("a node builds its list only after the transport has carried its response to a new node") {
  Transport transport;
  Node a(transport, "a");
  a.join("ann");
  transport.loop.advance(kSecond);
  // A busy transport queues notices, and needs the control thread to send them.
  std::vector<std::string> queued;
  a.sending = a.bus.subscribe<NoticeSent>([&](const NoticeSent& notice) { queued.push_back(notice.text); });
  int builds = 0;
  const auto building = a.bus.subscribe<PresenceWanted>([&](const PresenceWanted& /*message*/) { ++builds; });
  Node b(transport, "b");
  transport.loop.advance(Duration(100));
  CHECK(builds == 0);

  a.sending = a.bus.subscribe<NoticeSent>([&](const NoticeSent& notice) { a.carry(notice.text); });
  SUBCASE("the response arrives") {
    for (const auto& text : queued) a.carry(text);
    transport.loop.advance(Duration(100));
  }
  SUBCASE("the response is lost") { transport.loop.advance(Exchange::kBeat); }
  CHECK(builds == 1);
  CHECK(b.listed() == " ann");
}

TEST_CASE("a node does not give up over a peer that started after it and returns with many clients") {
  Transport transport;
  int failures = 0;
  Node a(transport, "a",
         {.limit = [] { return std::size_t{100'000}; },
          .make_room = [](std::size_t /*bytes*/) {},
          .give_up = [&](std::size_t /*bytes*/) { ++failures; }});
  transport.loop.advance(kSecond);
  Node b(transport, "b");
  transport.loop.advance(kSecond);
  b.cut = true;
  for (int id = 0; id < 1000; ++id) b.join(std::to_string(id));
  transport.loop.advance(kSecond);
  b.cut = false;
  transport.loop.advance(Exchange::kBeat * 2);
  CHECK(failures == 0);
  CHECK(a.presence.roster().size() == 1000);
}

TEST_CASE("a stream begins when all nodes list its client") {
  Transport transport;
  Node a(transport, "a");
  Node b(transport, "b");
  transport.loop.advance(kSecond);
  bool known = false;
  a.presence.note({{"room/1", "ann", 1}}, true, true, [&] {
    known = true;
    CHECK(b.listed() == " ann");
  });
  transport.loop.run();
  CHECK(!known);
  transport.loop.advance(Presence::kTimeout / 2);
  CHECK(known);
}

TEST_CASE("a malformed notice is ignored") {
  for (const auto* text : {"", "7", "[]", "{}", R"({"by":"a"})", R"({"by":"a","number":"x"})",
                           R"({"by":"a","number":1,"here":[[1,2,3]]})", R"({"by":"a","number":1,"here":[[]]})"}) {
    CAPTURE(text);
    CHECK(!Notice::of(text));
  }
  const Notice notice{.by = conformance::tagOf("a"),
                      .number = 7,
                      .here = {{"\x7f\"ä", "ann", 5, "{}"}},
                      .gone = {{"c", "bob", 6}},
                      .list = {{"c", "cid", 6}},
                      .begins = true,
                      .ends = true,
                      .wants = {conformance::tagOf("b")},
                      .taken = {{conformance::tagOf("c"), 3}},
                      .leaves = true};
  const auto back = Notice::of(notice.text());
  REQUIRE(back);
  CHECK(back->text() == notice.text());
  CHECK(back->here == notice.here);
}

TEST_CASE("a node sends nothing after its final notice, so that its peers remove its clients") {
  Transport transport;
  Node a(transport, "a");
  Node b(transport, "b");
  transport.loop.advance(kSecond);
  a.join("ann");
  transport.loop.advance(kSecond);
  REQUIRE(b.listed() == " ann");

  a.bus.publish(NodeStateChanged{NodeStateChanged::State::Leaving});
  b.join("bob");
  transport.loop.advance(kSecond * 12);
  CHECK(b.listed() == " bob");
}

TEST_CASE("a shutdown waits until the final notice is delivered or the timeout expires") {
  Transport transport;
  Node a(transport, "a");
  const Node b(transport, "b");
  transport.loop.advance(kSecond);
  a.cut = true;
  a.bus.publish(NodeStateChanged{NodeStateChanged::State::Leaving});
  int calls = 0;
  a.exchange.flush(kSecond, [&calls] { ++calls; });
  a.bus.publish(NoticeArrived{Notice{.by = a.tag}.text()});
  transport.loop.advance(kSecond / 2);
  CHECK(calls == 0);

  SUBCASE("delivered") {
    a.bus.publish(NoticeArrived{Notice{.by = a.tag, .leaves = true}.text()});
    transport.loop.advance(Duration(1));
    CHECK(calls == 1);
  }
  SUBCASE("lost") {}
  transport.loop.advance(kSecond);
  CHECK(calls == 1);
}
