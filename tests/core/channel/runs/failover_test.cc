// The limits that apply when the event log loses or evicts many runs, or fails over many times.
#include <cstddef>
#include <cstdint>
#include <doctest/doctest.h>
#include <string>

#include "channel/runs/vanished_runs.h"
#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;

namespace {

/// A journal that follows an event log.
struct FailingLog {
  static constexpr std::uint32_t kTimeoutMs = 3000;

  FailingLog() { book.journal.follow(test::kFar, 0, book.now); }

  void store(EventView event) {
    event.id = {test::kFar, ++newest};
    book.journal.appendForeign({&event, 1}, book.now);
  }
  void storeMark(const std::string& name, Step step, std::uint64_t writer = 1, std::uint32_t timeout_ms = kTimeoutMs) {
    WriterMark mark{.step = step, .run = 1, .writer = writer << 32U, .count = newest + 1, .timeout_ms = timeout_ms};
    mark.digest = kEmptyDigest;
    store(entryOf(name, mark)->view());
  }
  /// Loses the events after `survivor`. The runs that they belong to must have begun after it too.
  EntryRef failOver(std::uint64_t survivor) {
    const auto body = "survivor:" + std::to_string(survivor);
    EventView hole;
    hole.kind = EventKind::Hole;
    hole.body = body;
    newest += 100;
    store(hole);
    for (const auto& name : runs.takeSkipped()) runs.recover(name, {}, book.now);
    hole.id = {test::kFar, newest};
    return Entry::make(hole, book.journal.head());
  }
  std::size_t storeForcedEnds() {
    const auto ends = runs.takeOverdue();
    for (const auto& end : ends) store(end->view());
    return ends.size();
  }
  [[nodiscard]] RunCounts counts() const { return book.journal.listing().totals().runs; }

  test::Book book;
  Runs& runs = book.journal.runs();
  std::uint64_t newest = 0;
};

}  // namespace

TEST_CASE_FIXTURE(FailingLog, "vanished runs count as memory until all have ended, a limited number at a time") {
  constexpr std::size_t kRounds = 20;
  constexpr std::size_t kRuns = kRounds * Runs::kMaxForcedEnds;
  const std::string prefix(100, 'r');
  for (std::size_t i = 0; i < kRuns; ++i) storeMark(prefix + std::to_string(i), Step::Begin);
  const auto bytes_while_open = counts().state_bytes;
  failOver(0);
  CHECK(counts().vanished == kRuns);
  CHECK(counts().state_bytes > kRuns * prefix.size());
  CHECK(counts().state_bytes < bytes_while_open);

  book.now += std::int64_t{1000} * kTimeoutMs;
  for (std::size_t round = 0; round < kRounds; ++round) {
    runs.endVanished(book.now);
    CHECK(storeForcedEnds() == Runs::kMaxForcedEnds);
  }
  CHECK(counts().ended == kRuns);
  CHECK(counts().ends_deferred == kRounds - 1);
  for (std::size_t visited = 0; visited < kRuns; visited += VanishedRuns::kMaxVisited) runs.endVanished(book.now);
  CHECK(storeForcedEnds() == 0);
  CHECK(counts().vanished == 0);
  CHECK(counts().state_bytes == 0);
}

TEST_CASE_FIXTURE(FailingLog, "a check visits a limited number of vanished runs, and the next one continues") {
  for (std::size_t i = 0; i < VanishedRuns::kMaxVisited; ++i) storeMark("a/" + std::to_string(i), Step::Begin);
  storeMark("overdue", Step::Begin, 1, 0);
  failOver(0);
  runs.endVanished(book.now);
  CHECK(storeForcedEnds() == 0);
  runs.endVanished(book.now);
  CHECK(storeForcedEnds() == 1);
  CHECK(runs.state("overdue").run.ending == Ending::Lost);
}

TEST_CASE_FIXTURE(FailingLog, "evicted runs beyond the limit end in the next check") {
  for (std::size_t i = 0; i <= Runs::kMaxForcedEnds; ++i) {
    for (const auto step : {Step::Begin, Step::Away}) storeMark(std::to_string(i), step);
  }
  const auto evicted = book.journal.head();
  runs.endEvicted(evicted);
  CHECK(storeForcedEnds() == Runs::kMaxForcedEnds);
  runs.endEvicted(evicted);
  CHECK(storeForcedEnds() == 1);
  CHECK(counts().growing == 0);
  CHECK(counts().ends_deferred == 1);
}

TEST_CASE_FIXTURE(FailingLog, "only a run that spans more holes than the limit has a gap for them") {
  const auto hides = [this](const char* name, const EntryRef& hole) {
    return runs.hidesHole(book.join(name), *hole, 0);
  };
  storeMark("old", Step::Begin);
  auto hole = failOver(newest);
  storeMark("new", Step::Begin);
  for (std::size_t i = 1; i < LogHoles::kMaxBounded; ++i) hole = failOver(newest);
  CHECK(hides("old", hole));
  hole = failOver(newest);
  CHECK_FALSE(hides("old", hole));
  CHECK(hides("new", hole));
  CHECK(book.journal.listing().totals().bounded_holes == LogHoles::kMaxBounded);
}

TEST_CASE_FIXTURE(FailingLog, "replacing an empty body after a reported hole needs a gap only after another hole") {
  storeMark("run", Step::Begin);
  storeMark("run", Step::Close);
  failOver(newest);
  storeMark("run", Step::Open, 2);
  storeMark("run", Step::Open, 3);
  CHECK_FALSE(runs.state("run").run.needs_gap);
  failOver(newest);
  storeMark("run", Step::Open, 4);
  CHECK(runs.state("run").run.needs_gap);
}
