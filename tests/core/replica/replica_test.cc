#include "replica/replica.h"

#include <doctest/doctest.h>

#include "replica/ordered_log.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"
#include "sse/messages.h"

using namespace sse;
using conformance::tagOf;

namespace {

/// A replica in a cluster of one peer, "hamburg".
struct Replicated {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "berlin", "berlin"};
  std::atomic<publish::NodeState> state{publish::NodeState::Starting};
  replica::Replica replica{{host.node().tag, {}, Duration(1000), state, host.bus(), loop, host.log(), host.metrics()}};

  void receive(std::uint64_t number, bool fill = false) {
    EventView event;
    event.id = {tagOf("hamburg"), number};
    event.channel = "news";
    event.body = "data: x\n";
    host.bus().publish(PeerEvents{"hamburg", {{event}, nullptr}, std::nullopt, fill});
    loop.run();
  }
};

}  // namespace

TEST_CASE_FIXTURE(Replicated, "events of peers are appended to the journal once") {
  receive(1);
  receive(2);
  receive(2);
  CHECK(replica.journal().head() == 2);
  CHECK(host.metrics().counter("sse_cluster_events_total", "").value() == 2);
  CHECK(host.metrics().counter("sse_cluster_duplicates_total", "").value() == 1);
}

TEST_CASE_FIXTURE(Replicated, "a hole becomes an entry once the node is serving, and earlier events are rejected") {
  state = publish::NodeState::Ready;
  host.bus().publish(PeerEvents{"hamburg", {}, Identity{tagOf("hamburg"), 8}});
  receive(7);
  CHECK(replica.journal().head() == 1);
  CHECK(host.metrics().counter("sse_cluster_holes_total", "").value() == 1);
}

TEST_CASE_FIXTURE(Replicated, "if the bus drops a part of a sync, all of that counts as lost") {
  host.bus().publish(SyncChanged{true});
  receive(1);
  replica.reportDropped();
  receive(9);
  host.bus().publish(PeerCaught{{{tagOf("hamburg"), 9}}});
  loop.run();
  auto& journal = replica.journal();
  CHECK(journal.history().misses(journal.join("news", 0, 0).log, {{tagOf("hamburg"), 8}}));
}

TEST_CASE_FIXTURE(Replicated, "floors after the events of a deprecated fill are a gap in their channel") {
  const Tag hamburg = tagOf("hamburg");
  host.bus().publish(FillChanged{FillChanged::State::Begun, hamburg});
  receive(9, true);
  CHECK(replica.others().copying());
  host.bus().publish(FloorsReceived{{{{hamburg, 9}}, {}, {{"news", {{hamburg, 8}}}}}});
  host.bus().publish(FillChanged{FillChanged::State::Ended, hamburg});
  loop.run();
  CHECK_FALSE(replica.others().copying());
  auto& journal = replica.journal();
  CHECK(journal.history().misses(journal.join("news", 0, 0).log, {{hamburg, 7}}));
  CHECK_FALSE(journal.history().misses(journal.join("sport", 0, 0).log, {{hamburg, 7}}));
}

TEST_CASE_FIXTURE(Replicated, "if the bus drops a part of a deprecated fill, all of that counts as lost") {
  const Tag hamburg = tagOf("hamburg");
  // As the bus reports it: at the end of the turn, before SyncChanged has come.
  const auto dropping = host.bus().subscribe<FillChanged>([this](const FillChanged& message) {
    if (message.state == FillChanged::State::Begun) replica.reportDropped();
  });
  host.bus().publish(FillChanged{FillChanged::State::Begun, hamburg});
  receive(9, true);
  host.bus().publish(FillChanged{FillChanged::State::Ended, hamburg});
  loop.run();
  auto& journal = replica.journal();
  CHECK(journal.history().misses(journal.join("news", 0, 0).log, {{hamburg, 8}}));
}

TEST_CASE_FIXTURE(Replicated, "messages that the bus dropped are a lost range to subscribers") {
  receive(1);
  replica.reportDropped();
  auto& journal = replica.journal();
  CHECK(journal.head() == 2);
  receive(9);
  CHECK(journal.history().misses(journal.join("news", 0, 0).log, {{tagOf("hamburg"), 7}}));
}

TEST_CASE_FIXTURE(Replicated, "peers receive the position at which streams end") {
  const auto endings = host.bus().record<StreamsEnding>();
  receive(1);
  replica.announceEnding(1);
  loop.run();
  REQUIRE(endings->size() == 1);
  CHECK(endings->front().checkpoint.position == 1);
}

TEST_CASE_FIXTURE(Replicated, "with a log, the head passes a hole even while the node is starting") {
  auto& journal = replica.journal();
  journal.follow(tagOf("hamburg"), 0, 0);
  host.bus().publish(PeerEvents{"hamburg", {}, Identity{tagOf("hamburg"), 8}});
  loop.run();
  CHECK(journal.names().nameOf(journal.head()).number == 8);
  receive(9);
  CHECK(journal.names().nameOf(journal.head()).number == 9);
}

TEST_CASE_FIXTURE(Replicated, "with a log, a message that the bus dropped does not shift later positions") {
  state = publish::NodeState::Ready;
  auto& journal = replica.journal();
  journal.follow(tagOf("hamburg"), 0, 0);
  for (const std::uint64_t number : {1U, 2U, 4U}) {
    replica.reportDropped();
    receive(number);
    CHECK(journal.names().nameOf(journal.head()).number == number);
  }
  CHECK(journal.history().misses(journal.join("news", 0, 0).log, {{tagOf("hamburg"), 2}}));
}

TEST_CASE_FIXTURE(Replicated, "a recovery that eviction overtakes accepts the End of the run") {
  using channel::Step;
  const Tag epoch = tagOf("log");
  std::uint64_t ticket = 0;
  const auto on_request =
      host.bus().subscribe<OlderEventsWanted>([&ticket](const OlderEventsWanted& request) { ticket = request.ticket; });
  const auto send_page = [&](std::uint64_t number, const channel::WriterMark& mark) {
    const auto entry = channel::entryOf("run", mark);
    OlderEventsRead page{.ticket = ticket};
    page.batch.events.emplace_back(entry->view()).id = {epoch, number};
    page.upto = number;
    page.lost = number - 1;
    host.bus().publish(std::move(page));
    loop.run();
  };
  replica.useLog({.log = true}, host.log(), [] {});
  host.bus().publish(LogChanged{LogChanged::State::Entered, epoch, 3});
  loop.run();
  replica.log()->recover({"run"}, [](bool known) { CHECK(known); });
  loop.run();

  // Event 2, the run's only chunk, is evicted between the two pages.
  send_page(1, {.step = Step::Begin, .run = 1, .writer = 1, .count = 1});
  channel::WriterMark end{.step = Step::End, .ending = channel::Ending::Done, .run = 1, .writer = 1, .count = 3};
  end.from = end.to = 5;
  send_page(3, end);
  const auto run = replica.journal().runs().state("run").run;
  CHECK(run.ended());
  CHECK_FALSE(run.whole);
}
