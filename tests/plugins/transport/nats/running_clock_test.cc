#include "transport/nats/running_clock.h"

#include <doctest/doctest.h>

TEST_CASE("the running clock follows the loop's time, except during a pause") {
  using namespace std::chrono_literals;
  sse::nats::RunningClock clock;
  const sse::Clock::time_point loop_time{1h};
  const auto start = clock.read(loop_time);
  CHECK(clock.read(loop_time + 250ms) == start + 250ms);
  CHECK(clock.read(loop_time + 1min) == start + 750ms);
  CHECK(clock.read(loop_time + 1min + 250ms) == start + 1s);
}
