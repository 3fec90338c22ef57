#include "publish/appender.h"

#include <doctest/doctest.h>
#include <optional>

#include "core/channel/book.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"
#include "sse/messages.h"

using namespace sse;
using publish::NodeState;
using publish::Source;

namespace {

/// Stores at once whatever it is given.
struct ReadyLog final : publish::EventLog {
  void append(std::vector<Append> appends) override {
    calls += std::to_string(appends.size()) + " appends, ";
    for (auto& [submissions, done] : appends) {
      for (auto& each : submissions) {
        if (each.problem) continue;
        each.outcome = channel::Submission::Outcome::Appended;
        each.identity = {test::kFar, ++stored};
      }
      done(std::move(submissions));
    }
  }
  void beforeLast(std::vector<std::string>, std::size_t, std::function<void(std::optional<std::uint64_t>)>,
                  channel::Requester) override {}
  void reaches(std::uint64_t, std::function<void(bool)>, channel::Requester) override {}
  void keepsAfter(std::uint64_t, std::function<void(std::optional<bool>)>, channel::Requester) override {}
  void recover(std::vector<std::string>, std::function<void(bool)>, channel::Requester) override {}
  void catchUp(std::function<void(bool)>) override { calls += "catch up, "; }

  std::uint64_t stored = 0;
  std::string calls;
};

enum class Way { Alone, Peers, PeersAndWait, Log };

struct Gate {
  explicit Gate(Way way = Way::PeersAndWait) {
    shared.wait_for_peers = way == Way::PeersAndWait || way == Way::Log;
    shared.peers.follow(bus, shared.wait_for_peers);
    if (way == Way::Log) shared.log = &log;
    if (way == Way::Alone || way == Way::Log) return;
    say(LinkChanged{.key = {}, .name = {}, .state = LinkChanged::State::Connected, .reason = {}});
    say(PeersAcknowledged{0});
  }
  template <typename Message>
  void say(Message message) {
    bus.publish(std::move(message));
    loop.run();
  }
  void append(Source source, std::string_view key = {}) {
    auto event = test::draft("news", "x");
    event.idempotency = key;
    outcome.reset();
    appender.append({{channel::Entry::make(event)}}, source, [this](std::size_t, const auto& got) { outcome = got; });
  }
  /// `-` refused, `!` answered within the call, `L` answered by the log, `P` answered when the peers have it.
  char fateOf(Source source) {
    append(source);
    const bool at_once = outcome.has_value();
    CHECK(at_once == appender.isImmediate(source));
    loop.run();
    const auto stored = book.journal.head() + log.stored;
    CHECK(stored == (outcome && !outcome->accepted() ? 0 : 1));
    if (outcome) return !outcome->accepted() ? '-' : at_once ? '!' : 'L';
    say(PeersAcknowledged{1});
    return outcome && outcome->accepted() ? 'P' : '?';
  }

  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeMetrics metrics;
  test::Book book;
  ReadyLog log;
  publish::Counters counters{metrics};
  std::atomic<NodeState> state{NodeState::Ready};
  publish::Shared shared{book.journal, counters, state};
  publish::Appender appender{shared, loop};
  std::optional<channel::Submission> outcome;
};

}  // namespace

TEST_CASE("the outcome of an append depends on its source, the node's state and the transport") {
  struct Row {
    Source source;
    const char* serving;  ///< by Way; while the node is ready, draining or closing
    const char* not_serving;
    std::uint64_t published;
  };
  const Row rows[] = {
      {Source::Post, "!!PL", "----", 1},    {Source::Deletion, "!!PL", "----", 0},  {Source::Writer, "!!!L", "----", 0},
      {Source::BodyEnd, "!!PL", "----", 0}, {Source::BodyClose, "!PPL", "----", 0}, {Source::Edit, "!!!L", "----", 0},
      {Source::Input, "PPPL", "----", 1},   {Source::Presence, "!!!L", "!!!L", 0},  {Source::Lost, "!!!L", "----", 0},
      {Source::Import, "PPPL", "PPPL", 0},
  };
  static_assert(std::size(rows) == publish::kPolicies.size());
  using enum NodeState;
  for (const auto& row : rows) {
    for (const auto state : {Starting, Ready, Draining, Closing, Leaving}) {
      const bool serves = state != Starting && state != Leaving;
      std::string fates;
      for (const auto way : {Way::Alone, Way::Peers, Way::PeersAndWait, Way::Log}) {
        Gate gate(way);
        if (row.source == Source::Input || row.source == Source::Import) gate.shared.peers.follow(gate.bus, true);
        gate.state = state;
        fates += gate.fateOf(row.source);
        CHECK(gate.counters.published.value() == (serves ? row.published : 0));
      }
      CAPTURE(row.source);
      CAPTURE(state);
      CHECK(fates == (serves ? row.serving : row.not_serving));
    }
  }
}

TEST_CASE("the appends of one loop iteration reach the event log together, and no query overtakes them") {
  Gate gate(Way::Log);
  for (int i = 0; i < 3; ++i) gate.append(Source::Post);
  gate.loop.run();
  CHECK(gate.log.calls == "3 appends, ");

  gate.append(Source::Post);
  gate.appender.catchUp([](bool) {});
  gate.append(Source::Post);
  gate.loop.run();
  CHECK(gate.log.calls == "3 appends, 1 appends, catch up, 1 appends, ");
  CHECK(gate.log.stored == 5);
}

TEST_CASE("a node without a peer requests no reports") {
  CHECK_FALSE(Gate(Way::Alone).bus.wanted(PeersAcknowledged::kTopic));
}

TEST_CASE_FIXTURE(Gate, "an event that no peer confirms stays published, and its publisher receives an error") {
  append(Source::Input);
  loop.advance(publish::PeerWaits::kTimeout - Duration(1));
  CHECK(!outcome);
  loop.advance(Duration(1001));
  REQUIRE(outcome);
  CHECK(outcome->outcome == channel::Submission::Outcome::Unconfirmed);
  CHECK((publish::refusalOf(*outcome).code == Code::Unavailable && book.journal.head() == 1));
}

TEST_CASE_FIXTURE(Gate, "a retry of another node's event waits until all peers hold it, also for an input") {
  const std::string key(24, 'k');
  EventView first;
  first.id = {test::kPeer, 7};
  first.channel = "news";
  first.idempotency = key;
  book.journal.appendForeign({&first, 1}, base::microseconds(loop.now()));
  say(PeersHold{{{test::kPeer, 6}}});
  append(Source::Input, key);
  loop.run();
  CHECK(!outcome);
  say(PeersHold{{{test::kPeer, 7}}});
  CHECK((outcome && outcome->identity == first.id && counters.repeated.value() == 1));
}

TEST_CASE("a retry of another node's event waits for the first report of a transport that promises reports") {
  for (const bool promised : {true, false}) {
    CAPTURE(promised);
    Gate gate;
    gate.shared.peers.follow(gate.bus, true, promised);
    const std::string key(24, 'k');
    EventView first;
    first.id = {test::kPeer, 7};
    first.channel = "news";
    first.idempotency = key;
    gate.book.journal.appendForeign({&first, 1}, base::microseconds(gate.loop.now()));
    gate.append(Source::Post, key);
    gate.loop.run();
    CHECK(gate.outcome.has_value() == !promised);
    gate.say(PeersHold{{{test::kPeer, 7}}});
    CHECK((gate.outcome && gate.outcome->accepted()));
  }
}

TEST_CASE("writers get slots in order, and never more than the limit") {
  publish::InflightLimiter limiter;
  constexpr auto kLot = publish::InflightLimiter::kLot;
  std::vector<int> granted;
  int at_once = 0;
  for (int i = 0; i < 80; ++i) at_once += limiter.reserve([&granted, i] { granted.push_back(i); }) ? 1 : 0;
  CHECK(at_once * kLot == publish::InflightLimiter::kSlots);
  limiter.exchange(kLot, 1);
  CHECK(granted.empty());
  limiter.exchange(2 * kLot, 0);
  CHECK(granted == std::vector{8, 9});
}

TEST_CASE("a transport that promises reports is waited for from its first link on") {
  Gate gate(Way::Alone);
  gate.shared.peers.follow(gate.bus, false, true);
  CHECK_FALSE(gate.appender.hasPeers());
  gate.say(LinkChanged{.key = {}, .name = {}, .state = LinkChanged::State::Connected, .reason = {}});
  CHECK(gate.appender.hasPeers());
}

TEST_CASE("after a timeout, brief waits are skipped only if the transport does not report its healthy peers") {
  for (const bool reports_health : {false, true}) {
    Gate gate(Way::Peers);
    if (reports_health) gate.say(HealthyPeersAcknowledged{0});
    int completed = 0;
    gate.appender.waitBriefly({gate.book.journal.tag(), 1}, [&] { ++completed; });
    gate.loop.run();
    gate.loop.advance(publish::PeerWaits::kBriefTimeout);
    CHECK(completed == 1);
    gate.appender.waitBriefly({gate.book.journal.tag(), 2}, [&] { ++completed; });
    gate.loop.run();
    CHECK(completed == (reports_health ? 1 : 2));
    gate.say(HealthyPeersAcknowledged{2});
    CHECK(completed == 2);
  }
}
