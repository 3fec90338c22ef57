#include "publish/input_events.h"

#include <atomic>
#include <deque>
#include <doctest/doctest.h>
#include <functional>
#include <optional>
#include <string>
#include <utility>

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

/// Returns the number of events in the journal after an input has published one value.
std::uint64_t appendedAfterPause(Duration pause, bool keeps_values) {
  channel::Limits limits;
  limits.groups = match::PatternList({"*"});
  limits.policies = {{.events = 1, .latest = keeps_values}};
  test::Book book(limits);
  LoopSince loop(Clock::now() - pause);
  conformance::FakeMetrics metrics;
  Counters counters{metrics};
  const std::atomic<NodeState> state{NodeState::Ready};
  Shared shared{book.journal, counters, state};
  Appender appender{shared, loop};
  InputEvents inputs({appender, {}, 100});
  inputs.publish("input/test", {.channels = {"price"}, .data = "1"}, "key", [](const Result<std::string>& id) {
    if (!id) CHECK(id.error().code == Code::Unavailable);
  });
  for (; !loop.posted.empty(); loop.posted.pop_front()) loop.posted.front()();
  return book.journal.head();
}

TEST_CASE("an input's value is rejected if the process was suspended between the publish and the append") {
  CHECK(appendedAfterPause(std::chrono::seconds(10), true) == 0);
  CHECK(appendedAfterPause(std::chrono::seconds(10), false) == 1);
  // An iteration that begins in the future has not paused, however slow the machine is.
  CHECK(appendedAfterPause(-std::chrono::minutes(10), true) == 1);
}

}  // namespace
}  // namespace sse::publish
