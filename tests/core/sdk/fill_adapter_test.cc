#include "sse/fill_adapter.h"

#include <doctest/doctest.h>
#include <string>

#include "sse/conformance/cluster_node.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;

namespace {

/// A journal with a budget.
struct SmallJournal final : Journal {
  [[nodiscard]] Tag tag() const override { return conformance::tagOf("self"); }
  [[nodiscard]] std::uint64_t head() const override { return 0; }
  [[nodiscard]] JournalRead read(std::uint64_t, Scope, std::size_t, std::size_t) const override { return {}; }
  [[nodiscard]] Checkpoint checkpoint() const override { return {tag(), 0, highest}; }
  [[nodiscard]] std::optional<Checkpoint> checkpointOf(Tag, std::uint64_t) const override { return {}; }
  [[nodiscard]] std::vector<Checkpoint> checkpoints() const override { return {}; }
  [[nodiscard]] std::size_t budget() const override { return bytes; }

  std::vector<Identity> highest;
  std::size_t bytes = SIZE_MAX;
};

/// A transport of before the deprecation, whose donor is "a".
struct Filling {
  using State = FillChanged::State;

  static Identity id(std::string_view epoch, std::uint64_t number) { return {conformance::tagOf(epoch), number}; }
  static std::string nameOf(const Identity& id) { return id.origin[0] + std::to_string(id.number); }

  template <typename Message>
  void say(Message message) {
    host.bus().publish(std::move(message));
  }
  void fill(State state, bool young = false) { say(FillChanged{state, conformance::tagOf("a"), young}); }
  void event(const Identity& id, bool of_fill = true) {
    EventView event;
    event.id = id;
    event.channel = "news";
    event.body = "data: x\n";
    say(PeerEvents{"a", {{event}, nullptr}, std::nullopt, of_fill});
  }

  /// What the node has got: "lost(news)a2 a3? a4 caught a4". A `?` marks an event of unknown age.
  std::string got() {
    loop.run();
    return taken.empty() ? "" : taken.substr(1);
  }
  void take(const PeerEvents& message) {
    if (message.hole) taken += " hole " + nameOf(*message.hole);
    for (const auto& loss : message.losses) taken += " lost(" + loss.channel + ")" + nameOf(loss.upto);
    for (const auto& each : message.batch.events)
      taken += " " + nameOf(each.id) + (each.age_ms == kUnknownAge ? "?" : "");
  }
  void caught(const PeerCaught& message) {
    taken += " caught";
    for (const auto& reached : message.reached) taken += " " + nameOf(reached);
  }

  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "self", "self"};
  SmallJournal journal;
  std::string taken;
  FillAdapter adapter{
      host.bus(),
      journal,
      {[this](const PeerEvents& message) { take(message); }, [this](const PeerCaught& message) { caught(message); }}};
};

}  // namespace

TEST_CASE_FIXTURE(Filling, "without FillChanged, events and holes pass at once, also those of a sync") {
  event(id("a", 1));
  say(PeerEvents{"a", {}, id("a", 2), true});
  say(FloorsReceived{{{}, {id("a", 5)}, {}}});
  fill(State::Ended);
  CHECK(got() == "a1 hole a2");
}

TEST_CASE_FIXTURE(Filling, "a fill is buffered until it ends, and all parts of its floors come before its events") {
  fill(State::Begun);
  event(id("a", 3));
  event(id("b", 7), false);
  say(FloorsReceived{{{id("c", 4), id("a", 3)}, {id("c", 4)}, {{"news", {id("a", 2)}}}}});
  say(FloorsReceived{{{id("c", 4), id("a", 3)}, {id("c", 4)}, {{"sport", {id("a", 1)}}}}});
  CHECK(got() == "b7");
  fill(State::Ended);
  event(id("a", 4), false);
  CHECK(got() == "b7 lost(news)a2 lost(sport)a1 lost()c4 a3? caught a3 c4 a4");
}

TEST_CASE_FIXTURE(Filling, "a hole in a fill is a lost range, which excludes no event") {
  fill(State::Begun);
  event(id("a", 1));
  say(PeerEvents{"a", {}, id("a", 2), true});
  fill(State::Ended);
  CHECK(got() == "lost()a2 a1? caught");
}

TEST_CASE_FIXTURE(Filling, "an interrupted fill is discarded") {
  fill(State::Begun);
  event(id("a", 9));
  say(FloorsReceived{{{id("a", 9)}, {id("a", 8)}, {}}});
  fill(State::Broken);
  fill(State::Begun);
  event(id("a", 1));
  fill(State::Ended);
  CHECK(got() == "a1? caught");
}

TEST_CASE_FIXTURE(Filling, "a fill is a sync, however it ends") {
  const auto syncs = host.bus().record<SyncChanged>();
  for (const auto state : {State::Begun, State::Broken, State::Begun, State::Ended}) {
    fill(state);
    loop.run();
    REQUIRE_FALSE(syncs->empty());
    CHECK(syncs->back().running == (state == State::Begun));
    CHECK(adapter.running() == (state == State::Begun));
  }
}

TEST_CASE_FIXTURE(Filling,
                  "an event in a fill is live if its donor is new, its epoch is known, or it was just published") {
  journal.highest = {id("b", 1)};
  fill(State::Begun, true);
  for (const auto& each : {id("a", 1), id("b", 2), id("c", 1), id("c", 2)}) event(each);
  say(FloorsReceived{{{id("a", 1), id("b", 2), id("c", 1)}, {}, {}}});
  fill(State::Ended);
  CHECK(got() == "a1 b2 c1? c2 caught a1 b2 c1");
}

TEST_CASE_FIXTURE(Filling, "a donor's loss is ignored if this node has already received those events") {
  journal.highest = {id("b", 5)};
  fill(State::Begun);
  say(FloorsReceived{{{}, {id("b", 5)}, {{"news", {id("b", 4)}}, {"sport", {id("b", 6)}}}}});
  fill(State::Ended);
  CHECK(got() == "lost(sport)b6 caught");
}

TEST_CASE_FIXTURE(Filling, "events of a fill that exceed the budget count as lost in all channels") {
  fill(State::Begun);
  SUBCASE("the oldest events") {
    journal.bytes = 3 * sizeof(EventView);
    for (std::uint64_t number = 1; number <= 4; ++number) event(id("a", number));
    fill(State::Ended);
    CHECK(got() == "lost()a2 a3? a4? caught");
  }
  SUBCASE("floors") {
    journal.bytes = sizeof(Loss);
    say(FloorsReceived{{{}, {}, {{"news", {id("a", 1)}}, {"sport", {id("a", 2)}}}}});
    fill(State::Ended);
    CHECK(got() == "lost(news)a1 lost()a2 caught");
  }
}

TEST_CASE_FIXTURE(Filling, "the node of the conformance suite accepts a fill, and keeps its floors") {
  conformance::ClusterNode node(loop, host);
  fill(State::Begun);
  event(id("a", 3));
  say(FloorsReceived{{{id("a", 3)}, {id("a", 2)}, {}}});
  loop.run();
  CHECK_FALSE(node.has("x"));
  fill(State::Ended);
  loop.run();
  CHECK(node.has("x"));
  CHECK(node.holes == std::vector{id("a", 2)});
  CHECK(node.floors->size() == 1);
}
