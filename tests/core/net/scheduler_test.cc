#include "net/scheduler.h"

#include <doctest/doctest.h>
#include <memory>
#include <string>

#include "sse/conformance/fake_metrics.h"

using namespace sse;
using namespace std::chrono_literals;
using net::Scheduler;
using net::Work;
using net::WorkQueue;

namespace {

/// A scheduler whose clock moves only when a task or the test moves it.
struct FakeTurns {
  /// Runs a turn whose requests take `busy`. Returns the length of its slice.
  Clock::duration turn(Clock::duration busy = {}) {
    scheduler.beginTurn(now);
    now += busy;
    const auto start = now;
    scheduler.runSlice([this] { now += flush_time; });
    return now - start;
  }

  Clock::time_point now = Clock::time_point() + 1h;
  Clock::duration flush_time{};
  Scheduler scheduler{&now};
};

/// A queue that always has another task of the same cost.
struct EndlessWork {
  EndlessWork(FakeTurns& turns, Clock::duration cost, net::LockUse lock_use = net::LockUse::Brief)
      : turns(turns), cost(cost), queue(turns.scheduler, Work::CatchUp, lock_use) {
    post();
  }
  void post() {
    queue.post([this] {
      turns.now += cost;
      used += cost;
      post();
    });
  }

  FakeTurns& turns;
  Clock::duration cost;
  WorkQueue queue;
  Clock::duration used{};
};

}  // namespace

TEST_CASE("scheduler: tasks run in order, and a slice ends at its deadline") {
  FakeTurns turns;
  WorkQueue queue(turns.scheduler, Work::Setup);
  std::string order;
  for (const char name : std::string("abcde")) {
    queue.post([&, name] {
      order += name;
      turns.now += Scheduler::kStep * 3 / 4;
    });
  }
  turns.turn();
  CHECK(order == "abcd");
  CHECK(turns.scheduler.nextTaskAt() <= turns.now);
  turns.turn();
  CHECK(order == "abcde");
  CHECK(turns.scheduler.nextTaskAt() == Clock::time_point::max());
}

TEST_CASE("scheduler: the slice is the same for one busy queue and for many") {
  FakeTurns turns;
  const EndlessWork first(turns, 10us);
  const auto alone = turns.turn();
  CHECK(alone < Scheduler::kSlice + Scheduler::kStep);
  const EndlessWork second(turns, 10us);
  const EndlessWork third(turns, 10us);
  CHECK(turns.turn() == alone);
}

TEST_CASE("scheduler: queues get equal time, whatever their tasks cost") {
  FakeTurns turns;
  const EndlessWork handshakes(turns, 1ms);
  const EndlessWork writes(turns, 10us);
  for (int i = 0; i < 1000; ++i) turns.turn();
  CHECK(handshakes.used > 100ms);
  CHECK(std::chrono::abs(handshakes.used - writes.used) <= 1ms);
}

TEST_CASE("scheduler: a queue that was idle runs soon, but has saved up no time") {
  FakeTurns turns;
  const EndlessWork busy(turns, 10us);
  for (int i = 0; i < 1000; ++i) turns.turn();
  const auto before = busy.used;
  const EndlessWork late(turns, 10us);
  turns.turn();
  CHECK(late.used > 0us);
  CHECK(busy.used > before);
}

TEST_CASE("scheduler: the writes at the end of a step count toward the slice") {
  FakeTurns turns;
  turns.flush_time = Scheduler::kSlice;
  const EndlessWork work(turns, 10us);
  turns.turn();
  CHECK(work.used == Scheduler::kStep);
}

TEST_CASE("scheduler: requests cannot starve the queues") {
  FakeTurns turns;
  const EndlessWork work(turns, 10us);
  CHECK(turns.turn(5ms) == 5ms);
  CHECK(turns.turn(10s) == Scheduler::kMaxSlice);
}

TEST_CASE("scheduler: a queue that is behind extends the slice, and the others keep their share") {
  FakeTurns turns;
  EndlessWork behind(turns, 10us);
  const EndlessWork other(turns, 10us);
  behind.queue.setBehind(true);
  for (int i = 0; i < 10; ++i) CHECK(turns.turn() == Scheduler::kMaxSlice);
  CHECK(other.used == behind.used);

  behind.queue.setBehind(false);
  CHECK(turns.turn() < Scheduler::kSlice + Scheduler::kStep);
}

TEST_CASE("scheduler: queues that hold the journal's lock rest together") {
  FakeTurns turns;
  const EndlessWork batches(turns, 50us, net::LockUse::Constant);
  const EndlessWork views(turns, 50us, net::LockUse::Constant);
  for (int i = 0; i < 100; ++i) turns.turn();
  CHECK(batches.used + views.used == Scheduler::kMaxLockTime);
  CHECK(turns.scheduler.nextTaskAt() == turns.now + Scheduler::kLockRest);

  const EndlessWork other(turns, 50us);
  CHECK(turns.scheduler.nextTaskAt() <= turns.now);
  for (int i = 0; i < 3; ++i) turns.turn();
  CHECK(other.used >= Scheduler::kLockRest);
  CHECK(batches.used + views.used > Scheduler::kMaxLockTime);
}

TEST_CASE("scheduler: new work runs at once unless the turn is late or other work is queued") {
  FakeTurns turns;
  WorkQueue queue(turns.scheduler, Work::Setup);
  std::string order;
  turns.scheduler.beginTurn(turns.now);
  queue.runOrPost([&] { order += 'a'; });
  turns.now += Scheduler::kLate;
  queue.runOrPost([&] { order += 'b'; });
  turns.scheduler.beginTurn(turns.now);
  queue.runOrPost([&] { order += 'c'; });
  CHECK(order == "a");
  turns.turn();
  CHECK(order == "abc");
}

TEST_CASE("scheduler: destroying a queue drops its tasks") {
  FakeTurns turns;
  auto work = std::make_unique<EndlessWork>(turns, 10us);
  CHECK(turns.scheduler.hasQueued(Work::CatchUp));
  work.reset();
  CHECK_FALSE(turns.scheduler.hasQueued(Work::CatchUp));
  CHECK(turns.turn() == 0us);
}

TEST_CASE("scheduler: it reports how long tasks wait and turns take") {
  FakeTurns turns;
  conformance::FakeMetrics metrics;
  turns.scheduler.reportTo(metrics);
  WorkQueue queue(turns.scheduler, Work::Teardown);
  queue.post([&] { turns.now += 30us; });
  turns.turn(700us);
  CHECK(metrics.histogram("sse_net_wait_seconds", "", {{"queue", "teardown"}}).sum() == 700);
  CHECK(metrics.histogram("sse_net_wait_seconds", "", {{"queue", "setup"}}).sum() == 0);
  CHECK(metrics.histogram("sse_net_iteration_seconds", "", {}).sum() == 730);
}
