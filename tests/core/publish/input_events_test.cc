#include "publish/input_events.h"

#include <atomic>
#include <deque>
#include <doctest/doctest.h>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/channel/book.h"
#include "sse/conformance/fake_metrics.h"

namespace sse::publish {
namespace {

/// A loop whose current iteration began at a given time of the real clock.
struct LoopSince final : Loop {
  explicit LoopSince(Clock::time_point began) : began(began) {}
  Registration after(Duration, std::function<void()>) override { return {}; }
  Registration watch(int, std::uint32_t, std::function<void(std::uint32_t)>) override { return {}; }
  void post(std::function<void()> call) override { posted.push_back(std::move(call)); }
  [[nodiscard]] Clock::time_point now() const override { return began; }

  Clock::time_point began;
  std::deque<std::function<void()>> posted;
};

/// An event log that stores nothing, and rejects expired events as the real one does.
struct CountingLog final : EventLog {
  void append(std::vector<Append> appends) override {
    for (auto& [submissions, done] : appends) {
      first_stale_at = submissions.front().expiry.stale_at;
      for (auto& each : submissions) {
        if (!each.problem) each.problem = each.expiry.check();
        if (!each.problem) each.outcome = channel::Submission::Outcome::Appended;
      }
      done(std::move(submissions));
    }
  }
  void beforeLast(std::vector<std::string>, std::size_t, std::function<void(std::optional<std::uint64_t>)>,
                  channel::Requester) override {}
  void reaches(std::uint64_t, std::function<void(bool)>, channel::Requester) override {}
  void keepsAfter(std::uint64_t, std::function<void(std::optional<bool>)>, channel::Requester) override {}
  void recover(std::vector<std::string>, std::function<void(bool)>, channel::Requester) override {}
  void catchUp(std::function<void(bool)> done) override {
    ++catch_ups;
    done(true);
  }

  int catch_ups = 0;
  Clock::time_point first_stale_at;  ///< of the last batch
};

/// A node whose loop iteration began `pause` ago.
struct InputNode {
  explicit InputNode(Duration pause, bool keeps_values = true)
      : book(limitsOf(keeps_values)), loop(Clock::now() - pause) {}

  static channel::Limits limitsOf(bool keeps_values) {
    channel::Limits limits;
    limits.groups = match::PatternList({"*"});
    limits.policies = {{.events = 1, .latest = keeps_values}};
    return limits;
  }
  void publish(std::string_view key) {
    inputs.publish("input/test", {.channels = {"price"}, .data = "1"}, key, [](const Result<std::string>& id) {
      if (!id) CHECK(id.error().code == Code::Unavailable);
    });
  }
  /// Runs the loop, and returns the number of events in the journal.
  std::uint64_t run() {
    for (; !loop.posted.empty(); loop.posted.pop_front()) loop.posted.front()();
    return book.journal.head();
  }

  test::Book book;
  LoopSince loop;
  conformance::FakeMetrics metrics;
  Counters counters{metrics};
  const std::atomic<NodeState> state{NodeState::Ready};
  Shared shared{book.journal, counters, state};
  Appender appender{shared, loop};
  InputEvents inputs{{appender, {}, 100}};
};

std::uint64_t appendedAfterPause(Duration pause, bool keeps_values) {
  InputNode node(pause, keeps_values);
  node.publish("key");
  return node.run();
}

TEST_CASE("an input's value is rejected if the process was suspended between the publish and the append") {
  CHECK(appendedAfterPause(std::chrono::seconds(10), true) == 0);
  CHECK(appendedAfterPause(std::chrono::seconds(10), false) == 1);
  // An iteration that begins in the future has not paused, however slow the machine is.
  CHECK(appendedAfterPause(-std::chrono::minutes(10), true) == 1);
}

TEST_CASE("time that a batch spends without a pause, as in a slow filter, does not count toward its expiry") {
  const auto is_postponed = [] {
    CountingLog log;
    InputNode node(Duration(100));
    node.shared.log = &log;
    node.publish("first");
    const auto last_step = Clock::now();
    node.publish("second");
    node.run();
    return log.first_stale_at >= last_step + std::chrono::seconds(3);
  };
  CHECK((is_postponed() || is_postponed()));  // a busy machine can cause a real pause
}

TEST_CASE("an event that expired while the journal caught up is retried without catching up again") {
  CountingLog log;
  InputNode node(std::chrono::seconds(10));
  node.shared.log = &log;
  for (int attempt = 0; attempt < 2; ++attempt) {
    node.publish("key");
    node.run();
    CHECK(log.catch_ups == 1);
  }
}

}  // namespace
}  // namespace sse::publish
