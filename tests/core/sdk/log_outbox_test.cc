#include "sse/log_outbox.h"

#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "sse/conformance/fake_journal.h"

using namespace sse;
using Outcomes = std::vector<EventsTaken::Outcome>;

namespace {

constexpr Clock::time_point kStart{std::chrono::hours(1)};
constexpr Duration kResend{250};
constexpr std::size_t kMaxSent = 16;
const Tag kLog = conformance::tagOf("log");

/// An outbox with offered events, whose tickets begin with 1.
struct Publishing {
  explicit Publishing(std::size_t events) {
    EventsOffered offered;
    offered.first = 1;
    offered.batch.events.resize(events);
    outbox.offer(offered, kStart);
  }
  std::uint64_t next(Duration after = Duration(0)) {
    const auto next = outbox.next(kStart + after);
    return next ? next->ticket : 0;
  }
  Outcomes outcomes() {
    auto taken = outbox.outcomes();
    return taken ? taken->outcomes : Outcomes();
  }
  LogOutbox outbox{{"nats", Duration(10'000), kMaxSent, kResend}};
};

}  // namespace

TEST_CASE("a publish completes once its event is both stored and in the journal, in either order") {
  Publishing world(2);
  CHECK(world.next() == 1);
  CHECK(world.next() == 2);
  CHECK(world.next() == 0);
  world.outbox.stored(1, {kLog, 7}, false);
  CHECK(world.outcomes().empty());
  world.outbox.delivered(7);
  auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes[0].ticket == 1);
  CHECK(outcomes[0].id == Identity{kLog, 7});
  world.outbox.stored(2, {kLog, 6}, true);
  outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes[0].repeated);
}

TEST_CASE("an event that is stored and not delivered is overdue after a second") {
  Publishing world(1);
  CHECK(world.next() == 1);
  CHECK_FALSE(world.outbox.isOverdue(kStart + LogOutbox::kLate));
  world.outbox.stored(1, {kLog, 7}, false);
  CHECK_FALSE(world.outbox.isOverdue(kStart + LogOutbox::kLate - Duration(1)));
  CHECK(world.outbox.isOverdue(kStart + LogOutbox::kLate));
  world.outbox.delivered(7);
  CHECK(world.outcomes().size() == 1);
  CHECK_FALSE(world.outbox.isOverdue(kStart + LogOutbox::kLate));
}

TEST_CASE("an event that has waited beyond its timeout is rejected instead of being sent") {
  Publishing world(1);
  CHECK(world.next(Duration(10'001)) == 0);
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes[0].problem.code == Code::Unavailable);
}

TEST_CASE("an event that the server did not store is sent again after a pause, before later ones") {
  Publishing world(3);
  CHECK(world.next() == 1);
  CHECK(world.next() == 2);
  world.outbox.refused(1, {Code::Unavailable, "no leader"}, kStart);
  CHECK(world.next() == 0);
  CHECK(world.next(kResend) == 1);
  CHECK(world.next(kResend) == 3);
  world.outbox.refused(3, {Code::Unavailable, "no leader"}, kStart);
  world.outbox.expire(kStart + Duration(10'000), "");
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 3);
  CHECK(outcomes[2].problem.text == "nats: the event is not stored: no leader");
}

TEST_CASE("a full server is reported at once, and repeated rejections after a second") {
  Publishing world(2);
  CHECK(world.next() == 1);
  CHECK(world.outbox.refused(1, {Code::LimitReached, "no space left on device"}, kStart));
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes[0].problem.code == Code::Unavailable);
  CHECK(outcomes[0].problem.text == "nats: the event is not stored: no space left on device");
  CHECK(world.next() == 2);
  CHECK_FALSE(world.outbox.refused(2, {Code::Unavailable, "no leader"}, kStart));
  CHECK(world.next(LogOutbox::kLate) == 2);
  CHECK(world.outbox.refused(2, {Code::Unavailable, "no leader"}, kStart + LogOutbox::kLate));
}

TEST_CASE("an event that can never be stored is rejected at once") {
  Publishing world(1);
  CHECK(world.next() == 1);
  world.outbox.refused(1, {Code::TooLarge, "too large"}, kStart);
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 1);
  CHECK(outcomes[0].id.number == 0);
  CHECK(outcomes[0].problem.code == Code::TooLarge);
}

TEST_CASE("events that were in flight when the connection broke are never resent") {
  Publishing world(3);
  CHECK(world.next() == 1);
  CHECK(world.next() == 2);
  world.outbox.loseAll();
  CHECK(world.next() == 3);
  world.outbox.stored(1, {kLog, 1}, false);  // it came with the new connection's feed
  world.outbox.delivered(1);
  world.outbox.rejectLost();
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 2);
  CHECK(outcomes[0].id.number == 1);
  CHECK(outcomes[1].ticket == 2);
  CHECK(outcomes[1].problem.code == Code::Unavailable);
  CHECK(outcomes[1].problem.text.find("retry with the same Idempotency-Key") != std::string::npos);
  CHECK(world.next() == 0);
}

TEST_CASE("a publish fails at its timeout, and the error says whether it may be stored") {
  Publishing world(3);
  CHECK(world.next() == 1);
  CHECK(world.next() == 2);
  world.outbox.stored(1, {kLog, 5}, false);
  world.outbox.expire(kStart + Duration(9'999), "");
  CHECK(world.outcomes().empty());
  world.outbox.expire(kStart + Duration(10'000), "no server");
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 3);
  CHECK(outcomes[0].id.number == 5);
  CHECK(outcomes[1].problem.text.find("may be stored") != std::string::npos);
  CHECK(outcomes[2].problem.text == "nats: the event is not stored: no server");
}

TEST_CASE("the number of unacknowledged events is limited") {
  Publishing world(kMaxSent + 1);
  for (std::size_t i = 1; i <= kMaxSent; ++i) REQUIRE(world.next() == i);
  CHECK(world.next() == 0);
  world.outbox.stored(1, {kLog, 1}, false);
  CHECK(world.next() == kMaxSent + 1);
}

TEST_CASE("after the log is replaced, an event counts as stored if the new log has it") {
  Publishing world(3);
  CHECK(world.next() == 1);
  CHECK(world.next() == 2);
  world.outbox.stored(1, {kLog, 5}, false);
  world.outbox.stored(2, {kLog, 6}, false);
  world.outbox.loseAll();
  world.outbox.changeLog();
  world.outbox.delivered(9);
  CHECK(world.outcomes().empty());
  const Identity there{conformance::tagOf("other"), 9};
  world.outbox.stored(2, there, false);
  world.outbox.rejectLost();
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 2);
  CHECK(outcomes[0].id == there);
  CHECK(outcomes[1].problem.code == Code::Unavailable);
  CHECK(world.next() == 3);
}

TEST_CASE("when an input has to retry an event, its later ones are rejected, and those of others are sent") {
  Publishing world(0);
  const auto key = std::string(kInputKey) + std::string(20, 'k');
  EventsOffered offered;
  offered.first = 1;
  offered.batch.events.resize(3);
  offered.batch.events[0].idempotency = offered.batch.events[1].idempotency = key;
  world.outbox.offer(offered, kStart);
  CHECK(world.next() == 1);
  SUBCASE("it is lost") { world.outbox.loseAll(); }
  SUBCASE("the server has no room for it") { world.outbox.refused(1, {Code::LimitReached, "full"}, kStart); }
  SUBCASE("it is lost, and the next one was about to be sent on the same connection") {
    CHECK(world.next() == 2);
    world.outbox.lose(1);
    world.outbox.refused(2, {Code::Unavailable, "never sent"}, kStart);
  }
  CHECK(world.next(kResend) == 3);
  const auto outcomes = world.outcomes();
  REQUIRE_FALSE(outcomes.empty());
  CHECK(outcomes.back().ticket == 2);
  CHECK(outcomes.back().problem.code == Code::Unavailable);
  offered.first = 4;
  world.outbox.offer(offered, kStart);
  CHECK(world.next(kResend) == 4);
}

TEST_CASE("a failed chunk fails the chunks of its channel that are queued behind it, but not those sent again") {
  std::string mark(83, '\0');
  mark[16] = 1;
  Publishing world(0);
  std::uint64_t ticket = 0;
  const auto offer = [&](std::string_view channel, std::string_view idempotency) {
    EventsOffered offered;
    offered.first = ++ticket;
    offered.batch.events.resize(1);
    offered.batch.events[0].channel = channel;
    offered.batch.events[0].idempotency = idempotency;
    world.outbox.offer(offered, kStart);
  };
  offer("run", mark);
  CHECK(world.next() == 1);
  offer("run", mark);
  offer("other", mark);
  offer("run", "");
  SUBCASE("the connection breaks") {
    world.outbox.loseAll();
    world.outbox.rejectLost();
  }
  SUBCASE("the storage is full") { world.outbox.refused(1, {Code::LimitReached, "full"}, kStart); }

  for (const std::uint64_t sent : {3, 4}) CHECK(world.next() == sent);
  const auto outcomes = world.outcomes();
  REQUIRE(outcomes.size() == 2);
  CHECK(outcomes[1].ticket == 2);
  CHECK(outcomes[1].problem.code == Code::Unavailable);
  offer("run", mark);
  CHECK(world.next() == 5);
}
