#include "replica/ordered_log.h"

#include <doctest/doctest.h>

#include "replica/replica.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;

namespace {

/// A node that follows a log of 10 events, whose responses the test controls.
struct FollowedLog {
  const Tag epoch = conformance::tagOf("log");
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "berlin", "berlin"};
  std::atomic<publish::NodeState> state{publish::NodeState::Ready};
  replica::Replica node{{host.node().tag, {}, Duration(1000), state, host.bus(), loop, host.log(), host.metrics()}};
  std::shared_ptr<bool> interest = std::make_shared<bool>();
  std::deque<OlderEventsWanted> requests;
  std::uint64_t newest = 10;
  bool is_failing = false;
  bool warns = false;
  Registration on_request =
      host.bus().subscribe<OlderEventsWanted>([this](const OlderEventsWanted& each) { requests.push_back(each); });
  Registration on_warned = host.bus().subscribe<Warned>([this](const Warned&) { warns = true; });
  Registration on_ended = host.bus().subscribe<WarningEnded>([this](const WarningEnded&) { warns = false; });

  FollowedLog() {
    node.useLog({.log = true}, host.log(), [] {});
    host.bus().publish(LogChanged{LogChanged::State::Entered, epoch, newest});
    host.bus().publish(LogChanged{LogChanged::State::Current, epoch, newest});
    loop.run();
  }

  /// Responds until no request is left, and returns their number.
  std::size_t respond() {
    std::size_t count = 0;
    for (loop.run(); !requests.empty(); loop.run(), ++count) {
      const auto& request = requests.front();
      host.bus().publish(OlderEventsRead{
          .ticket = request.ticket, .upto = request.last > 0 ? newest - 1 : request.until, .failed = is_failing});
      requests.pop_front();
    }
    return count;
  }
  std::int64_t lagAfter(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      node.log()->measureLag();
      respond();
      loop.advance(Duration(1000));
    }
    return node.log()->lag().lagMs();
  }
  void receive(std::uint64_t number) {
    PeerEvents message;
    auto& event = message.batch.events.emplace_back();
    event.id = {epoch, number};
    event.channel = "news";
    event.body = "data: x\n";
    host.bus().publish(std::move(message));
    loop.run();
  }
};

}  // namespace

TEST_CASE_FIXTURE(FollowedLog, "an idle log causes no lag") {
  CHECK(lagAfter(600) == 0);
  CHECK(node.log()->lag().roundTripMs() == 0);
}

TEST_CASE_FIXTURE(FollowedLog, "the lag grows while the node lacks an event, although storage responds quickly") {
  newest = 11;
  CHECK(lagAfter(11) == 10'000);
  CHECK_FALSE(warns);
  CHECK(lagAfter(50) == 60'000);
  CHECK(warns);
  SUBCASE("until the event arrives") { receive(11); }
  SUBCASE("or the log loses it") { newest = 10; }
  CHECK(lagAfter(6) == 0);
  CHECK_FALSE(warns);
}

TEST_CASE_FIXTURE(FollowedLog, "the lag grows while storage is unreachable") {
  is_failing = true;
  CHECK(lagAfter(6001) == 6'000'000);
  is_failing = false;
  CHECK(lagAfter(6) == 0);
}

TEST_CASE_FIXTURE(FollowedLog,
                  "the reads of 100,000 users fit in the queue, and only a user who overflows it gets failed pages") {
  constexpr std::size_t kUsers = 100'000;
  std::map<std::string, std::size_t> outcomes;
  const auto read = [&](const std::string& user) {
    node.log()->read({{"news"}, node.journal().names().base(), node.journal().head(), {user, 0, interest}},
                     [&outcomes, is_bob = user == "bob"](const channel::OlderEvents::Page& page) {
                       ++outcomes[!page.failed ? "read" : is_bob ? "bob failed" : "other failed"];
                     });
    loop.run();
  };
  const auto room = replica::LogPages::kMaxQueued + replica::LogPages::kMaxInFlight;
  for (std::size_t i = 0; i < room - kUsers + 7; ++i) read("bob");
  for (std::size_t i = 0; i < kUsers; ++i) read(std::to_string(i));
  CHECK(outcomes["bob failed"] == 7);
  CHECK(outcomes.size() == 1);
}

TEST_CASE_FIXTURE(FollowedLog,
                  "a recovery does not wait behind the backlog of another user who needs the same channel") {
  std::vector<std::string> channels;
  channels.reserve(200);
  for (int i = 0; i < 200; ++i) channels.push_back(std::to_string(i));
  auto bob = std::make_shared<bool>();
  std::optional<bool> for_bob;
  std::optional<bool> for_ann;
  node.log()->recover(channels, [&](bool known) { for_bob = known; }, {"bob", 0, bob});
  node.log()->recover({"0", "199"}, [&](bool known) { for_ann = known; }, {"ann", 0, interest});
  loop.run();
  CHECK(requests.back().channels.front() == "199");
  SUBCASE("and each channel is read once") {
    CHECK(respond() == 200);
    CHECK(for_bob == true);
  }
  SUBCASE("and succeeds if that user leaves") {
    bob.reset();
    CHECK(respond() == replica::FairQueue::kMaxRunningPerIdentity + 1);
    CHECK(for_bob == false);
  }
  CHECK(for_ann == true);
  CHECK(node.log()->queuedReads() == 0);
}
