#include "transport/nats/stall_detector.h"

#include <doctest/doctest.h>

using sse::nats::StallDetector;

namespace {

StallDetector::Sample sampleAt(int ms, std::uint64_t delivered, std::uint64_t newest, int latency_ms = 0) {
  const sse::Clock::time_point requested_at{sse::Duration(ms)};
  return {delivered, newest, requested_at, requested_at + sse::Duration(latency_ms)};
}

}  // namespace

TEST_CASE("an undelivered message is overdue after the timeout, however often the stream is checked") {
  StallDetector detector;
  for (int ms = 0; ms < 3'500; ms += 250) CHECK_FALSE(detector.check(sampleAt(ms, 1, 2)));
  CHECK(detector.check(sampleAt(3'500, 1, 2)) == 2U);
}

TEST_CASE("a consumer that was idle or makes progress has not stalled") {
  StallDetector detector;
  CHECK_FALSE(detector.check(sampleAt(0, 1, 1)));
  CHECK_FALSE(detector.check(sampleAt(10'000, 1, 9)));
  CHECK_FALSE(detector.check(sampleAt(20'000, 2, 9)));
  CHECK(detector.check(sampleAt(30'000, 2, 9)) == 9U);
}

TEST_CASE("the latency of responses does not count toward a stall") {
  StallDetector detector;
  CHECK_FALSE(detector.check(sampleAt(0, 1, 2, 5'000)));
  CHECK_FALSE(detector.check(sampleAt(5'000, 1, 2, 5'000)));
}

TEST_CASE("a new message after deleted ones gets a full timeout of its own") {
  StallDetector detector;
  CHECK_FALSE(detector.check(sampleAt(0, 1, 2)));
  CHECK(detector.check(sampleAt(4'000, 1, 3)) == 2U);
  CHECK_FALSE(detector.check(sampleAt(6'000, 1, 3)));
  CHECK(detector.check(sampleAt(8'000, 1, 3)) == 3U);
}
