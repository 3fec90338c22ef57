#include "transport/relay/peer_health.h"

#include <algorithm>
#include <chrono>
#include <doctest/doctest.h>

using namespace sse;
using namespace std::chrono_literals;

namespace {

struct FastAndSlowPeer {
  /// Advances the time, and returns the position of the healthy peers.
  std::uint64_t after(Duration time, std::uint64_t newest, std::uint64_t fast, std::uint64_t slow) {
    now += time;
    health.note(Tag{'f'}, fast);
    health.note(Tag{'s'}, slow);
    confirmed = std::max(confirmed, std::min(fast, slow));
    return health.update(confirmed, newest, now).position;
  }

  relay::PeerHealth health;
  Clock::time_point now;
  std::uint64_t confirmed = 0;
};

}  // namespace

TEST_CASE_FIXTURE(FastAndSlowPeer, "an overdue peer is ignored until it has caught up, but the others are not") {
  CHECK(after(0ms, 1, 0, 0) == 0);
  CHECK(after(499ms, 1, 1, 0) == 0);
  CHECK(after(1ms, 1, 1, 0) == 1);
  CHECK(after(10s, 2, 1, 0) == 1);
  CHECK(after(1ms, 2, 2, 0) == 2);
  CHECK(after(1ms, 2, 2, 2) == 2);
  CHECK(after(1ms, 3, 3, 2) == 2);
}

TEST_CASE_FIXTURE(FastAndSlowPeer, "a peer that lags constantly stays overdue until it acknowledges an event in time") {
  CHECK(after(0ms, 1, 1, 0) == 0);
  CHECK(after(500ms, 2, 2, 0) == 2);
  CHECK(after(100ms, 3, 3, 1) == 3);
  CHECK(after(600ms, 4, 4, 3) == 4);
  CHECK(after(100ms, 5, 5, 4) == 4);
}

TEST_CASE_FIXTURE(FastAndSlowPeer, "the timeout of a reconnecting peer starts with the next event") {
  CHECK(after(0ms, 7, 7, 7) == 7);
  CHECK(after(1s, 7, 7, 0) == 7);
  CHECK(after(1s, 8, 8, 0) == 7);
  CHECK(after(500ms, 8, 8, 0) == 8);
}

TEST_CASE_FIXTURE(FastAndSlowPeer, "a peer that is gone delays nothing") {
  CHECK(after(0ms, 1, 0, 0) == 0);
  const auto report = health.update(0, 1, now);
  CHECK(report.position == 1);
  CHECK_FALSE(report.deadline.has_value());
}
