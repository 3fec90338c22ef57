#include "net/pause_detector.h"

#include <doctest/doctest.h>

namespace sse::net {
namespace {

Clock::time_point pauseTestTime(int ms) { return Clock::time_point(Duration(1'000'000 + ms)); }

TEST_CASE("a loop that is busy for a long time has not paused") {
  PauseDetector pauses(pauseTestTime(0));
  for (int ms = 2'000; ms <= 20'000; ms += 2'000) CHECK(pauses.beginTurn(pauseTestTime(ms), false).count() == 0);
  CHECK(pauses.staleAt(pauseTestTime(0)) == pauseTestTime(23'000));
}

TEST_CASE("input is stale if it was read before the loop caught up after a pause") {
  PauseDetector pauses(pauseTestTime(0));
  // A wait that a signal interrupts reports no input, although there is some.
  CHECK(pauses.beginTurn(pauseTestTime(4'000), true).count() == 4'000);
  pauses.beginTurn(pauseTestTime(4'010), false);
  CHECK(pauses.isCatchingUp());
  pauses.beginTurn(pauseTestTime(4'020), true);
  pauses.beginTurn(pauseTestTime(4'030), false);
  CHECK(pauses.staleAt(pauseTestTime(0)) < pauseTestTime(4'030));
  CHECK(pauses.staleAt(pauseTestTime(4'010)) < pauseTestTime(4'030));
  CHECK(pauses.staleAt(pauseTestTime(4'030)) == pauseTestTime(7'030));
}

TEST_CASE("a saturated loop stops catching up after a limited time") {
  PauseDetector pauses(pauseTestTime(0));
  for (int ms = 4'000; ms <= 7'000; ms += 1'000) pauses.beginTurn(pauseTestTime(ms), false);
  CHECK(pauses.isCatchingUp());
  pauses.beginTurn(pauseTestTime(7'001), false);
  CHECK_FALSE(pauses.isCatchingUp());
}

}  // namespace
}  // namespace sse::net
