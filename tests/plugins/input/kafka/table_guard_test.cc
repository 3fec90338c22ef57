#include "input/kafka/table_guard.h"

#include <cstddef>
#include <cstdint>
#include <doctest/doctest.h>
#include <string>

namespace sse::kafka {
namespace {

struct GuardFixture {
  /// Assigns the first two partitions of a new table.
  void load(std::int32_t partition_count) {
    Assignment assignment;
    assignment.tables["t"] = {.partition_count = partition_count, .is_new = true};
    for (const int number : {0, 1}) {
      partitions[{"t", number}].next = RD_KAFKA_OFFSET_BEGINNING;
      assignment.commits[{"t", number}].offset = -1;
    }
    guard.assigned(assignment, 1);
  }

  bool admit(int number, const std::string& channel, std::int64_t timestamp_ms, const char* key = "k") {
    const PartitionId id{"t", number};
    return guard.admit(id, key, {&partitions.at(id), 0, timestamp_ms, {.channels = {channel}}});
  }

  void finish() {
    for (auto& [id, partition] : partitions) guard.reachedEnd(id, partition);
  }

  Config config;
  Partitions partitions;
  TableGuard guard{config, nullptr, partitions};
};

TEST_CASE_FIXTURE(GuardFixture, "a load skips only older records of the same key in another partition") {
  load(2);
  CHECK(admit(1, "a", 20));
  CHECK_FALSE(admit(0, "a", 10));
  CHECK(admit(1, "a", 15));
  CHECK(admit(0, "a", 10, "another key"));
  CHECK(guard.faults().empty());
  finish();
  CHECK(admit(1, "a", 5, "another key"));
  CHECK(guard.faults().empty());
  CHECK(guard.loadingKeys() == 0);
  CHECK(guard.takeLoaded().at("t") == 1);
}

TEST_CASE_FIXTURE(GuardFixture, "moved keys remain a fault if another node loads some of the partitions") {
  load(3);
  admit(0, "a", 10);
  admit(1, "a", 20);
  finish();
  CHECK(guard.faults().at({"t", 1}) == TableFault::MovedKeys);
}

TEST_CASE_FIXTURE(GuardFixture, "a load with too many keys publishes them all, and keeps the fault") {
  load(2);
  admit(0, "a", 10);
  admit(1, "a", 20);
  std::size_t admitted = 0;
  for (std::size_t i = 0; i < TableGuard::kMaxLoadingKeys; ++i) admitted += admit(0, std::to_string(i), 10) ? 1U : 0U;
  CHECK(admitted == TableGuard::kMaxLoadingKeys);
  CHECK(guard.loadingKeys() == TableGuard::kMaxLoadingKeys);
  finish();
  CHECK(guard.faults().size() == 1);
}

}  // namespace
}  // namespace sse::kafka
