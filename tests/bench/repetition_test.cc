#include "bench/repetition.h"

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <utility>

#include "bench/page.h"
#include "bench/saved_runs.h"

namespace sse::bench {

namespace {

using enum ServerKind;

constexpr const char* kRow = "fanout-64";
constexpr const char* kRate = "events_per_s";

Run runOf(double ours, double nchan, const char* metric = kRate) {
  return {{kRow, Ours, 0, {{{metric, ours}}, {}}}, {kRow, Nchan, 0, {{{metric, nchan}}, {}}}};
}

bool everyMetric(const std::string& /*metric*/) { return true; }

/// Returns the given runs as measurements, one at a time and in a cycle.
struct Machine {
  std::vector<Run> runs;
  size_t measured = 0;

  RowOutcome repeat(std::vector<Run> earlier = {}) {
    const size_t first = earlier.size();
    return repeatUntilAgreed(std::move(earlier), 3, everyMetric, [this, first] {
      Run run = runs[measured % runs.size()];
      for (Record& record : run) record.run = first + measured;
      ++measured;
      return run;
    });
  }
};

}  // namespace

TEST_CASE("runs that agree are measured once, whichever server wins") {
  Machine winning{{runOf(86, 58), runOf(80, 60), runOf(90, 55)}};
  Machine losing{{runOf(58, 86), runOf(60, 80), runOf(55, 90)}};
  for (Machine* machine : {&winning, &losing}) {
    CHECK(machine->repeat().problems.empty());
    CHECK(machine->measured == 3);
  }
}

TEST_CASE("a disturbed run causes another one, whichever server it has affected") {
  for (const Run& disturbed : {runOf(60, 58), runOf(86, 40), runOf(120, 58), runOf(86, 90)}) {
    Machine machine{{runOf(86, 58), disturbed, runOf(86, 58), runOf(86, 58)}};
    const RowOutcome outcome = machine.repeat();
    CHECK(outcome.problems.empty());
    CHECK(machine.measured == 4);
    CHECK(showFigure(outcome.records, {kRow, kRate}, Ours) == "86");
    CHECK(showFigure(outcome.records, {kRow, kRate}, Nchan) == "58");
  }
}

TEST_CASE("a row that keeps disagreeing is rejected, with the servers and their ratios") {
  Machine machine{{runOf(80, 40), runOf(80, 80)}};
  const RowOutcome outcome = machine.repeat();
  CHECK(machine.measured == 9);
  REQUIRE(outcome.problems.size() == 1);
  CHECK(outcome.problems.front() ==
        "expected most runs to agree on events_per_s of nchan / ours, found 0.5 0.5 0.5 0.5 0.5 1 1 1 1");
}

TEST_CASE("a change of speed is accepted if it affects all servers alike, but not in a row with one server") {
  Machine compared{{runOf(80, 60), runOf(40, 30)}};
  CHECK(compared.repeat().problems.empty());
  CHECK(compared.measured == 3);

  Machine alone{{{runOf(80, 0).front()}, {runOf(40, 0).front()}}};
  CHECK(alone.repeat().problems.size() == 1);
}

TEST_CASE("a change of speed is accepted if it affects all setups of the row `answers` alike") {
  const auto setups = [](const char* row, double disk, double redis) -> Run {
    return {{row, Ours, 0, {{{"disk_1", disk}, {"redis_1", redis}}, {}}}};
  };
  Machine both{{setups("answers", 30, 40), setups("answers", 60, 80)}};
  CHECK(both.repeat().problems.empty());
  CHECK(both.measured == 3);

  Machine one{{setups("answers", 30, 40), setups("answers", 60, 40)}};
  CHECK_FALSE(one.repeat().problems.empty());

  Machine other_row{{setups(kRow, 30, 40), setups(kRow, 60, 80)}};
  CHECK_FALSE(other_row.repeat().problems.empty());
}

TEST_CASE("the speed may change between the phases of the row `answers`") {
  const auto phases = [](double first, double second) -> Run {
    const std::map<std::string, double> metrics{
        {"disk_1", 30 * first}, {"redis_1", 40 * first}, {"disk_10", 10 * second}, {"redis_10", 15 * second}};
    return {{"answers", Ours, 0, {metrics, {}}}};
  };
  Machine machine{{phases(1, 2), phases(2, 1)}};
  CHECK(machine.repeat().problems.empty());
  CHECK(machine.measured == 3);
}

TEST_CASE("a failed run rejects the row instead of being repeated") {
  Machine machine{{runOf(86, 58), {}}};
  CHECK(machine.repeat().problems.size() == 1);
  CHECK(machine.measured == 2);
}

TEST_CASE("the lost events of a disturbed run are still reported") {
  Machine machine{{runOf(60, 58), runOf(86, 58), runOf(86, 58), runOf(86, 58)}};
  machine.runs.front().front().result.tally.lost = 7;
  const RowOutcome outcome = machine.repeat();
  CHECK(machine.measured == 4);
  CHECK(wrongOf(outcome.records, Ours) == 7);
}

TEST_CASE("only a row that disagrees and has lost nothing starts over") {
  Machine noisy{{runOf(80, 40), runOf(80, 80)}};
  CHECK(noisy.repeat().start_over);
  noisy.runs.front().back().result.tally.lost = 1;  // by Nchan
  CHECK(noisy.repeat().start_over);
  noisy.runs.front().front().result.tally.lost = 1;
  CHECK_FALSE(noisy.repeat().start_over);

  Machine failing{{runOf(86, 58), {}}};
  CHECK_FALSE(failing.repeat().start_over);
  Machine quiet{{runOf(86, 58)}};
  CHECK_FALSE(quiet.repeat().start_over);
}

TEST_CASE("a tail latency that disagrees causes no repetition, and is shown as a range") {
  const char* tail = "p99_us";
  Machine machine{{runOf(200, 300, tail), runOf(2000, 310, tail), runOf(210, 320, tail)}};
  const RowOutcome outcome = machine.repeat();
  CHECK(outcome.problems.empty());
  CHECK(machine.measured == 3);
  CHECK(showFigure(outcome.records, {kRow, tail}, Ours) == "200–2,000");
  CHECK(showFigure(outcome.records, {kRow, tail}, Nchan) == "310");
}

TEST_CASE("the figures of all kinds of tables count as published") {
  CHECK(isPublishedFigure({"fanout-64", "events_per_s"}));
  CHECK(isPublishedFigure({"kafka", "http_keys_cpu_us"}));
  CHECK(isPublishedFigure({"production-tls", "connect_us"}));
  CHECK(isPublishedFigure({"log-redis", "streams_batches_redis_us"}));
  CHECK_FALSE(isPublishedFigure({"fanout-64", "client_busy"}));
}

TEST_CASE("an interrupted row continues from its saved runs") {
  const std::filesystem::path folder = makeFolder();
  Versions versions;
  versions.servers[Nchan] = "1.3.6";
  const SavedRuns saved(folder, kRow, versions);
  Run first = runOf(80, 58);
  first.front().result.tally.repeated = 2;
  saved.add(first);
  Run second = runOf(84, 58);
  for (Record& record : second) record.run = 1;
  saved.add(second);

  Machine machine{{runOf(88, 58)}};
  const RowOutcome outcome = machine.repeat(SavedRuns(folder, kRow, versions).load());
  CHECK(machine.measured == 1);
  CHECK(medianOf(outcome.records, {kRow, kRate}, Ours) == 84);
  CHECK(wrongOf(outcome.records, Ours) == 2);

  versions.servers[Nchan] = "1.3.7";
  CHECK(SavedRuns(folder, kRow, versions).load().empty());

  std::ofstream(std::filesystem::directory_iterator(folder)->path()) << "[[{";
  CHECK_THROWS_WITH(saved.load(), doctest::Contains("delete the file"));
  std::filesystem::remove_all(folder);
}

}  // namespace sse::bench
