#include "memory/shares.h"

#include <doctest/doctest.h>

#include "support/fake_memory.h"

using sse::memory::sharesOf;
using sse::memory::Usage;
using sse::test::kMiB;

namespace {

/// A node with a limit of 1,000 MiB, of which 780 are usable. The arguments are in MiB.
Usage usageOf(std::size_t streams, std::size_t history, std::size_t values = 0) {
  return {.limit = 1000 * kMiB,
          .at_start = 20 * kMiB,
          .used = (20 + streams + history + values) * kMiB,
          .history = history * kMiB,
          .values = values * kMiB,
          .is_exact = true};
}

}  // namespace

TEST_CASE("history may use free memory, but stops before it would lock subscribers out") {
  CHECK(sharesOf(usageOf(0, 600)).history == 690 * kMiB);
  CHECK(sharesOf(usageOf(0, 780)).history == 780 * kMiB);
  CHECK(sharesOf(usageOf(20, 780)).history == 760 * kMiB);
}

TEST_CASE("streams are rejected before history loses its guaranteed part") {
  CHECK(sharesOf(usageOf(560, 260)).history == 260 * kMiB);
  auto configured = usageOf(300, 520);
  configured.has_history_budget = true;
  CHECK(sharesOf(configured).history == 520 * kMiB);
}

TEST_CASE("history grows into what streams have left, and shrinks if something else needs it") {
  CHECK(sharesOf(usageOf(810, 10)).history == 30 * kMiB);
  CHECK(sharesOf(usageOf(810, 60)).history == 50 * kMiB);
  CHECK(sharesOf(usageOf(900, 60)).history == 20 * kMiB);
}

TEST_CASE("history is not evicted twice for memory that the allocator has not released yet") {
  auto usage = usageOf(810, 60);
  usage.is_exact = false;
  CHECK(sharesOf(usage).history == 60 * kMiB);
}

TEST_CASE("values leave room for subscribers, unless the operator has set their budget") {
  auto usage = usageOf(0, 0, 585);
  CHECK(sharesOf(usage).new_values == 585 * kMiB);
  usage.has_values_budget = true;
  CHECK(sharesOf(usage).new_values > 600 * kMiB);
}

TEST_CASE("values and the state of runs share their part, but runs can always begin") {
  CHECK(sharesOf(usageOf(0, 0)).run_state == 390 * kMiB);
  CHECK(sharesOf(usageOf(0, 0, 400)).run_state == 185 * kMiB);
  CHECK(sharesOf(usageOf(0, 0, 585)).run_state == 780 * kMiB / 8);
  auto usage = usageOf(0, 0, 285);
  usage.run_state = 300 * kMiB;
  CHECK(sharesOf(usage).new_values == 285 * kMiB);
  usage.has_state_budget = true;
  CHECK(sharesOf(usage).run_state == SIZE_MAX);
}

TEST_CASE("history leaves room for values that have yet to be loaded from storage") {
  auto usage = usageOf(0, 0);
  usage.awaits_values = true;
  CHECK(sharesOf(usage).history == 195 * kMiB);
}

TEST_CASE("new values pass the threshold for history only by displacing history") {
  CHECK(sharesOf(usageOf(750, 20, 90)).new_values == 90 * kMiB);
  CHECK(sharesOf(usageOf(730, 40, 90)).new_values == 95 * kMiB);
}

TEST_CASE("a full node accepts no new value, while existing ones can still grow a little") {
  const auto shares = sharesOf(usageOf(800, 0, 90));
  CHECK(shares.new_values <= 90 * kMiB);
  CHECK(shares.larger_values == 95 * kMiB);
}

TEST_CASE("idempotency keys give up most of their share before the node would have to close streams") {
  auto usage = usageOf(850, 0);
  usage.pressure = sse::memory::Pressure::CloseStalled;
  CHECK(sharesOf(usage).table == 125 * kMiB);
  usage.pressure = sse::memory::Pressure::EvictHistory;
  CHECK(sharesOf(usage).table == 30 * kMiB);
}
