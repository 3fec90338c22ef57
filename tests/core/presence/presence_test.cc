#include "presence/presence.h"

#include <algorithm>
#include <array>
#include <doctest/doctest.h>
#include <random>

#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;
using namespace sse::presence;

namespace {

const Tag kFirst = conformance::tagOf("first");
const Tag kOther = conformance::tagOf("other");

PresentClient in(const char* channel, const char* client) { return {channel, client, 1}; }

/// One node, whose joins and leaves are written down as "+ann" and "-ann".
struct World {
  explicit World(Tag own = kFirst, std::size_t most = 1000)
      : presence({own, bus, loop, metrics, {"room/*"}, most, [this](const auto& moves) {
                    for (const auto& move : moves) told += (move.here ? " +" : " -") + move.client.client;
                  }}) {}

  std::string take() {
    loop.run();
    return std::exchange(told, {});
  }
  std::string after(Duration time) {
    loop.advance(time);
    return take();
  }
  void link(LinkChanged::State state, Tag peer = kOther) {
    LinkChanged message;
    message.key = "peer";
    message.tag = peer;
    message.state = state;
    bus.publish(message);
    loop.run();
  }

  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeMetrics metrics;
  std::string told;
  Presence presence;
};

/// Three nodes whose messages come late, but in order, and a page that follows their events about ann.
class SlowCluster {
 public:
  static constexpr std::size_t kNodes = 3;

  /// Opens ann's stream on that node, or closes it.
  void toggle(std::size_t node) {
    open_.at(node) = !open_.at(node);
    nodes_.at(node).presence.note({in("room/1", "ann")}, open_.at(node), true);
  }

  void advance(Duration time) {
    for (std::size_t node = 0; node < kNodes; ++node) {
      const auto sending = nodes_.at(node).bus.subscribe<PresenceChanged>(
          [this, node](const PresenceChanged& change) { broadcast(node, change); });
      const auto events = nodes_.at(node).after(time);
      if (!events.empty()) on_page_ = events.ends_with("+ann");
    }
  }

  /// Each link delivers all its messages with that chance.
  void deliver(std::mt19937& random, double chance) {
    for (auto& [ends, messages] : links_) {
      if (!std::bernoulli_distribution(chance)(random)) continue;
      for (const auto& message : std::exchange(messages, {})) message();
    }
  }

  [[nodiscard]] bool isPageRight() const { return on_page_ == (std::ranges::count(open_, true) > 0); }

 private:
  void broadcast(std::size_t from, const PresenceChanged& message) {
    const auto confirm = [this, from, ticket = message.ticket, awaited = std::make_shared<std::size_t>(kNodes - 1)] {
      if (--*awaited == 0) nodes_.at(from).bus.publish(PresenceHeld{ticket});
    };
    for (std::size_t to = 0; to < kNodes; ++to) {
      if (to == from) continue;
      links_[{from, to}].emplace_back([this, from, to, message, confirm] {
        nodes_.at(to).bus.publish(PeerPresence{tags_.at(from), message.change});
        links_[{to, from}].emplace_back(confirm);
      });
    }
  }

  std::array<Tag, kNodes> tags_{kFirst, kOther, conformance::tagOf("third")};
  std::array<World, kNodes> nodes_{World(tags_[0]), World(tags_[1]), World(tags_[2])};
  std::array<bool, kNodes> open_{};
  std::map<std::pair<std::size_t, std::size_t>, std::vector<std::function<void()>>> links_;
  bool on_page_ = false;
};

}  // namespace

TEST_CASE("a client is present while any of its streams is open") {
  World world;
  world.presence.note({in("room/1", "ann")}, true, true);
  world.presence.note({in("room/1", "ann")}, true, true);
  CHECK(world.take() == " +ann");
  world.presence.note({in("room/1", "ann")}, false, true);
  CHECK(world.after(Presence::kReturn * 2).empty());
  world.presence.note({in("room/1", "ann")}, false, true);
  CHECK(world.take().empty());
  CHECK(world.after(Presence::kReturn * 2) == " -ann");
  CHECK(world.presence.roster().size() == 0);
}

TEST_CASE("a single join is announced at once, and a burst is batched") {
  World world;
  const auto changes = world.bus.record<PresenceChanged>();
  world.presence.note({in("room/1", "ann")}, true, true);
  CHECK(world.take() == " +ann");
  for (const auto* name : {"bob", "cid", "dan"}) {
    world.presence.note({in("room/1", name)}, true, true);
    CHECK(world.take().empty());
  }
  CHECK(world.after(Presence::kTogether) == " +bob +cid +dan");
  CHECK(changes->size() == 2);
}

TEST_CASE("a stopping node announces its pending changes, and no later ones") {
  World world;
  world.presence.note({in("room/1", "0.1")}, true, false);
  world.take();
  world.presence.note({in("room/1", "0.2")}, true, false);
  world.loop.run();
  world.presence.end();
  CHECK(std::exchange(world.told, {}) == " +0.2");
  world.presence.note({in("room/1", "0.1")}, false, false);
  CHECK(world.after(Presence::kReturn * 2).empty());
}

TEST_CASE("a client with a generated ID leaves at once") {
  World world;
  world.presence.note({in("room/1", "0.1")}, true, false);
  world.presence.note({in("room/1", "0.1")}, false, false);
  CHECK(world.take() == " +0.1 -0.1");
}

TEST_CASE("a client that comes back on another node has not left") {
  World world;
  world.link(LinkChanged::State::Connected);
  world.presence.note({in("room/1", "ann")}, true, true);
  world.presence.note({in("room/1", "ann")}, false, true);
  world.bus.publish(PeerPresence{kOther, {.here = {in("room/1", "ann")}}});
  CHECK(world.after(Presence::kReturn * 2) == " +ann");
  CHECK(world.presence.roster().count(in("room/1", "")) == 1);
  world.bus.publish(PeerPresence{kOther, {.gone = {in("room/1", "ann")}}});
  CHECK(world.take().empty());
  CHECK(world.presence.roster().count(in("room/1", "")) == 0);
}

TEST_CASE("a leave of a client on two nodes is published unless the other node knew that it was the last") {
  World world;
  const auto changes = world.bus.record<PresenceChanged>();
  world.presence.note({in("room/1", "ann")}, true, true);
  CHECK(world.take() == " +ann");
  world.bus.publish(PeerPresence{kOther, {.here = {in("room/1", "ann")}}});
  world.presence.note({in("room/1", "ann")}, false, true);
  CHECK(world.after(Presence::kReturn * 2).empty());
  const PresenceHeld confirmed{changes->back().ticket};
  const PeerPresence left{kOther, {.gone = {in("room/1", "ann")}}};

  SUBCASE("the two leaves cross") {
    world.bus.publish(left);
    CHECK(world.after(Presence::kReturn) == " -ann");
  }
  SUBCASE("the other node knew") {
    world.bus.publish(confirmed);
    world.bus.publish(left);
    CHECK(world.after(Presence::kReturn).empty());
  }
  SUBCASE("the link was broken, so only the rest have confirmed it") {
    world.bus.publish(confirmed);
    world.bus.publish(PeerPresence{kOther, {.whole = true}});
    CHECK(world.after(Presence::kReturn) == " -ann");
  }
  SUBCASE("the other node is lost, and a senior one may have forgotten it before this leave") {
    world.bus.publish(confirmed);
    world.link(LinkChanged::State::Connected, conformance::tagOf("a"));
    world.link(LinkChanged::State::Connected);
    world.link(LinkChanged::State::Broken);
    CHECK(world.after(Presence::kGrace * 2) == " -ann");
    world.bus.publish(PeerPresence{kOther, {.whole = true, .here = {in("room/1", "ann")}}});
    CHECK(world.after(Presence::kReturn) == " +ann");
  }
  SUBCASE("the record of a move expires") {
    world.after(Presence::kWithheld * 2);
    world.bus.publish(left);
    CHECK(world.after(Presence::kReturn).empty());
  }
}

TEST_CASE("a page's list is correct however a client's joins and leaves on three nodes interleave") {
  std::vector<unsigned> wrong;
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    SlowCluster cluster;
    for (int step = 0; step < 70; ++step) {
      const bool busy = step < 40;
      if (busy && random() % 4 == 0) cluster.toggle(random() % SlowCluster::kNodes);
      cluster.advance(Duration(500));
      cluster.deliver(random, step % 4 == 0 ? 1 : 0.2);  // up to 2 s late
    }
    if (!cluster.isPageRight()) wrong.push_back(seed);
  }
  CHECK_MESSAGE(wrong.empty(), wrong.size(), " seeds, first ", wrong.front());
}

TEST_CASE("the linked node with the smallest epoch announces the leaves and rejoins of a lost node's clients") {
  for (const bool smallest : {true, false}) {
    CAPTURE(smallest);
    const auto third = conformance::tagOf("third");
    World world(smallest ? std::min(kFirst, third) : std::max(kFirst, third));
    const auto peer = smallest ? std::max(kFirst, third) : std::min(kFirst, third);
    world.link(LinkChanged::State::Connected, peer);
    world.link(LinkChanged::State::Connected);
    const PresenceChange all{.whole = true, .here = {in("room/1", "ann"), in("room/1", "bob")}};
    world.bus.publish(PeerPresence{kOther, all});
    CHECK(world.take().empty());
    world.link(LinkChanged::State::Broken);
    CHECK(world.after(Presence::kGrace / 2).empty());
    CHECK(world.presence.roster().size() == 2);
    CHECK(world.after(Presence::kGrace) == (smallest ? " -ann -bob" : ""));
    CHECK(world.presence.roster().size() == 0);
    world.link(LinkChanged::State::Connected);
    world.bus.publish(PeerPresence{kOther, all});
    CHECK(world.take() == (smallest ? " +ann +bob" : ""));
    CHECK(world.presence.roster().size() == 2);
  }
}

TEST_CASE("a lost node's leaves are not left to its replacement, which never knew its clients") {
  const auto third = conformance::tagOf("third");
  World world(std::max(kFirst, third));
  world.link(LinkChanged::State::Connected);
  world.bus.publish(PeerPresence{kOther, {.whole = true, .here = {in("room/1", "ann")}}});
  world.link(LinkChanged::State::Broken);
  world.after(Duration(1'000));
  world.link(LinkChanged::State::Connected, std::min(kFirst, third));
  CHECK(world.after(Presence::kGrace * 2) == " -ann");
}

TEST_CASE("a link that comes back in time changes nothing") {
  World world;
  world.link(LinkChanged::State::Connected);
  world.bus.publish(PeerPresence{kOther, {.whole = true, .here = {in("room/1", "ann")}}});
  world.link(LinkChanged::State::Broken);
  world.link(LinkChanged::State::Connected);
  world.bus.publish(PeerPresence{kOther, {.whole = true, .here = {in("room/1", "bob")}}});
  CHECK(world.after(Presence::kGrace * 2).empty());
  CHECK(world.presence.roster().page("room/1", "", 10).clients.front().client == "bob");
}

TEST_CASE("a peer that requests the list receives all local clients, and then the changes") {
  World world;
  const auto changes = world.bus.record<PresenceChanged>();
  world.presence.note({in("room/1", "ann")}, true, true);
  world.bus.publish(PeerPresence{kOther, {.here = {in("room/1", "bob")}}});
  world.loop.run();
  world.bus.publish(PresenceWanted{kOther});
  world.loop.run();
  REQUIRE(changes->size() == 2);
  CHECK(!changes->at(0).only);
  CHECK(changes->at(1).only == kOther);
  CHECK(changes->at(1).change.whole);
  CHECK(changes->at(1).change.here == std::vector{in("room/1", "ann")});
}

TEST_CASE("a channel with more than presence.events clients announces no joins or leaves") {
  World world(kFirst, 2);
  for (const auto* name : {"ann", "bob", "cid"}) world.presence.note({in("room/1", name)}, true, true);
  CHECK(world.take().empty());
  CHECK(world.metrics.counter("sse_presence_untold_total", "").value() == 3);
}

TEST_CASE("a stream begins when the peers list its client, or after a timeout") {
  World world;
  int begun = 0;
  const auto note = [&] { world.presence.note({in("room/1", "ann")}, true, true, [&begun] { ++begun; }); };
  note();
  world.loop.run();
  CHECK(begun == 1);
  const auto changes = world.bus.record<PresenceChanged>();
  world.link(LinkChanged::State::Connected);
  note();
  world.presence.note({in("room/1", "bob")}, true, true, [&begun] { ++begun; });
  world.after(Presence::kTogether);
  CHECK(begun == 1);
  world.bus.publish(PresenceHeld{changes->back().ticket});
  world.loop.run();
  CHECK(begun == 3);
  note();
  world.after(Presence::kTimeout * 2);
  CHECK(begun == 4);
}

TEST_CASE("a page of the list starts after a given client, and reports whether more follow") {
  World world;
  for (const auto* name : {"ann", "bob", "cid"}) world.presence.note({in("room/1", name)}, true, true);
  world.presence.note({in("room/2", "dan")}, true, true);
  world.loop.run();
  const auto& roster = world.presence.roster();
  const auto page = roster.page("room/1", "ann", 1);
  CHECK(page.clients == std::vector{in("room/1", "bob")});
  CHECK(page.total == 3);
  CHECK(page.more);
  CHECK(!roster.page("room/1", "bob", 1).more);
  CHECK(roster.page("room/3", "", 1).clients.empty());
}

TEST_CASE("protocol entries are kept separately, and oversized ones are omitted") {
  World world;
  const PresentClient hidden{"room/1", "eve", 1, "{}"};
  world.presence.note({in("room/1", "ann"), hidden, {std::string(2049, 'x'), "eve", 1, "{}"}}, true, false);
  world.loop.run();
  const auto& roster = world.presence.roster();
  CHECK(roster.page("room/1", "", 10).clients == std::vector{in("room/1", "ann")});
  CHECK(roster.below("room/", 10) == std::vector{hidden});
  CHECK(roster.size() == 2);
}

TEST_CASE("a protocol's client leaves only if it does not reconnect in time under another ID") {
  World world;
  const auto row = [](const char* id) { return PresentClient{"room/1", id, 1, "{}"}; };
  world.presence.note({row("1")}, true, false);
  CHECK(world.take() == " +1");
  world.presence.note({row("1")}, false, false);
  world.presence.note({row("2")}, true, false);
  CHECK(world.after(Presence::kReturn / 2) == " +2");
  CHECK(world.after(Presence::kReturn) == " -1");
  // Nobody else could tell it later.
  world.presence.note({row("2")}, false, false);
  world.presence.flush();
  CHECK(world.take() == " -2");
  world.link(LinkChanged::State::Connected);
  world.presence.note({row("3")}, true, false);
  CHECK(world.after(Presence::kTogether) == " +3");
  world.presence.note({row("3")}, false, false);
  world.presence.flush();
  CHECK(world.take().empty());
}

TEST_CASE("a protocol entry's events are published only when the peers' lists agree with them") {
  World world;
  const auto changes = world.bus.record<PresenceChanged>();
  const auto confirm = [&] { world.bus.publish(PresenceHeld{changes->back().ticket}); };
  const PresentClient ann{"room/1", "ann", 1, "{}"};
  world.link(LinkChanged::State::Connected);
  world.presence.note({ann}, true, false);
  CHECK(world.take().empty());

  SUBCASE("the peers confirm the join and the leave") {
    confirm();
    CHECK(world.take() == " +ann");
    world.presence.note({ann}, false, false);
    for (auto waited = Duration(); changes->size() < 2; ++waited) {
      REQUIRE(waited < 2 * Presence::kReturn);
      REQUIRE(world.after(Duration(1)).empty());
    }
    confirm();
    CHECK(world.take() == " -ann");
  }
  SUBCASE("a hung peer delays the event only until the timeout") {
    CHECK(world.after(Presence::kTimeout) == " +ann");
    confirm();
    CHECK(world.take().empty());
  }
  SUBCASE("a node that stops does not wait") {
    world.presence.end();
    CHECK(world.take() == " +ann");
  }
}

TEST_CASE("joins and leaves that could not be published are retried if they are still valid") {
  World world;
  world.presence.note({in("room/1", "ann")}, true, true);
  CHECK(world.take() == " +ann");
  world.presence.publishAgain({{in("room/1", "ann"), true}, {in("room/1", "bob"), true}, {in("room/1", "cid"), false}});
  CHECK(world.take().empty());
  CHECK(world.after(Presence::kReturn) == " +ann -cid");
  CHECK(world.after(Presence::kReturn).empty());
}

TEST_CASE("presence.channels accepts names and patterns") {
  World world;
  CHECK(world.presence.hasPresence("room/1"));
  CHECK(!world.presence.hasPresence("news"));
}
