// Clients resume at a node that cannot reach the event log, from positions that it has not read yet.
#include <algorithm>
#include <doctest/doctest.h>
#include <vector>

#include "simulator/values/cluster.h"

using namespace sse;
using namespace sse::simulator::values;

namespace {

/// The second node has read event 1. Storage then stored events 2 and 3, restarted, and continued with event 1004.
struct RestartDuringPartition {
  RestartDuringPartition() {
    for (const std::size_t index : {0, 1}) cluster.start(index, {"a/*"});
    publish();
    behind().cut = true;
    publish();
    publish();
    cluster.storage.recover(Storage::Recovery::Restart, cluster.storage.data());
    publish();
    REQUIRE(cluster.storage.data().last == 1004);
  }

  simulator::Node& behind() { return *cluster.members[1].node; }

  void publish() {
    REQUIRE(cluster.run(Duration(1000)));
    cluster.publish(0, "news", "text");
    REQUIRE(cluster.run(Duration(1000)));
  }

  void resumeFrom(std::uint64_t number) {
    const auto position = behind().journal.names().positionOf({cluster.storage.epoch(), number});
    behind().log->reaches(position.value(), [](bool reaches) { CHECK(reaches); });
  }

  /// Ends the partition, and returns whether the node then has a gap for all streams.
  bool sendsGap() {
    REQUIRE(cluster.run(Duration(1000)));
    channel::Query of_broadcasts;
    of_broadcasts.after = behind().journal.head();
    behind().cut = false;
    REQUIRE(cluster.settle());
    std::vector<channel::EntryRef> entries;
    const auto answer = behind().journal.read(of_broadcasts, entries);
    const auto is_gap = [](const auto& entry) { return entry->kind() == EventKind::Hole; };
    return answer.lost || std::ranges::any_of(entries, is_gap);
  }

  simulator::Rng rng{1, false};
  Cluster cluster{rng};
};

}  // namespace

TEST_CASE_FIXTURE(RestartDuringPartition, "clients that resumed before and after a skipped range cause no gap") {
  resumeFrom(3);
  resumeFrom(1004);
  CHECK_FALSE(sendsGap());
}

TEST_CASE_FIXTURE(RestartDuringPartition, "a client that resumed inside a skipped range causes a gap") {
  for (const std::uint64_t number : {3, 4, 1004}) resumeFrom(number);
  CHECK(sendsGap());
}

TEST_CASE_FIXTURE(RestartDuringPartition, "a lost position causes a gap even if there are too many to remember") {
  const Counter& untracked = sharedMetrics().counter("sse_log_resumes_untracked_total", "");
  const auto before = untracked.value();
  for (std::uint64_t i = 0; i < 41'000; ++i) resumeFrom(1004 + i);
  resumeFrom(4);
  CHECK(sendsGap());
  CHECK(untracked.value() - before == 41'001 - 4'096);
}
