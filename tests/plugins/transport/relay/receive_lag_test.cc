#include "transport/relay/receive_lag.h"

#include <doctest/doctest.h>

using namespace sse;

TEST_CASE("a link's lag is the backlog at the peer plus the round trip") {
  const auto at = [](int ms) { return Clock::time_point() + Duration(ms); };
  const auto due = at(6000);
  relay::ReceiveLag lag;
  lag.onEvent(3000);
  REQUIRE(lag.beginProbe(at(0)));
  CHECK(lag.at(at(100), due).count() == 3100);
  lag.endProbe(at(200));
  CHECK(lag.at(at(5000), due).count() == 3200);
  CHECK_FALSE(lag.beginProbe(at(5000)));  // an idle peer must stay silent, so that it sends a checkpoint
  lag.onCheckpoint();
  CHECK(lag.at(at(5000), due).count() == 200);
  CHECK(lag.at(at(10'000), due).count() == 4000);  // the peer's keepalive is overdue
}
