#include "channel/log_holes.h"

#include <cstdint>
#include <doctest/doctest.h>
#include <string>
#include <string_view>

using namespace sse;
using channel::LogHoles;

namespace {

void addLogHole(LogHoles& holes, std::uint64_t number, std::string_view body) {
  EventView hole;
  hole.kind = EventKind::Hole;
  hole.id.number = number;
  hole.body = body;
  holes.add(hole);
}

}  // namespace

TEST_CASE("a bounded hole covers exactly the numbers between its survivor and itself") {
  LogHoles holes;
  addLogHole(holes, 100, "survivor:40");
  CHECK_FALSE(holes.covering(40));
  CHECK(holes.covering(41) == 100);
  CHECK(holes.covering(99) == 100);
  CHECK_FALSE(holes.covering(100));
  CHECK(holes.newest() == 100);
  CHECK(holes.newestUnbounded() == 0);
}

TEST_CASE("a hole without a valid survivor is unbounded") {
  for (const std::string_view body : {"", "40", "survivor:", "survivor:4x", "survivor:100", "data: survivor:40\n"}) {
    CAPTURE(body);
    LogHoles holes;
    addLogHole(holes, 100, body);
    CHECK(holes.newestUnbounded() == 100);
    CHECK_FALSE(holes.covering(99));
  }
}

TEST_CASE("a second failover can lose the hole of the first") {
  LogHoles holes;
  addLogHole(holes, 100, "survivor:40");
  addLogHole(holes, 150, "");
  holes.dropAfter(45);
  addLogHole(holes, 200, "survivor:45");
  CHECK_FALSE(holes.covering(45));
  CHECK(holes.covering(46) == 200);
  CHECK(holes.newestUnbounded() == 0);
}

TEST_CASE("holes beyond the limit become unbounded instead of being forgotten") {
  LogHoles holes;
  constexpr std::uint64_t kCount = 10 * LogHoles::kMaxBounded;
  for (std::uint64_t i = 1; i <= kCount; ++i) addLogHole(holes, 10 * i, "survivor:" + std::to_string(10 * i - 5));
  const auto oldest_bounded = 10 * (kCount - LogHoles::kMaxBounded + 1);
  CHECK(holes.newestUnbounded() == oldest_bounded - 10);
  CHECK_FALSE(holes.covering(oldest_bounded - 11));
  CHECK(holes.covering(oldest_bounded - 1) == oldest_bounded);
}
