#include "access/state_reserve.h"

#include <doctest/doctest.h>

TEST_CASE("each publisher has a share of the reserve, which resets daily") {
  sse::access::StateReserve reserve;
  reserve.set(256 << 20);
  const auto now = sse::Clock::now();
  int admitted = 0;
  while (reserve.admit("ann", now)) ++admitted;
  CHECK(admitted == 1024);
  CHECK(reserve.admit("bob", now));
  CHECK_FALSE(reserve.admit("ann", now + std::chrono::hours(23)));
  CHECK(reserve.admit("ann", now + std::chrono::hours(24)));
}
