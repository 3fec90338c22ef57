#include "cluster/value_flush.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace std::chrono_literals;

namespace {

struct HandingOver {
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  cluster::ValueFlush flush{bus, loop};
  int ended = 0;

  void report(bool pending) {
    bus.publish(ValueHandoverChanged{pending});
    loop.run();
  }
  void begin() {
    flush.begin(5s, [this] { ++ended; });
  }
};

}  // namespace

TEST_CASE_FIXTURE(HandingOver, "a node does not wait if its transport reports no handover") {
  begin();
  loop.advance(1ms);
  CHECK(ended == 1);
}

TEST_CASE_FIXTURE(HandingOver, "a node waits for a handover until it is complete or has stalled") {
  report(true);
  begin();
  loop.advance(4s);
  report(true);
  loop.advance(4s);
  CHECK(ended == 0);
  SUBCASE("complete") {
    report(false);
    loop.advance(1ms);
  }
  SUBCASE("stalled") { loop.advance(1s); }
  CHECK(ended == 1);
  report(false);
  loop.advance(10s);
  CHECK(ended == 1);
}

TEST_CASE_FIXTURE(HandingOver, "a handover that keeps making progress is limited to one minute") {
  report(true);
  begin();
  for (int second = 0; second < 60; ++second) {
    CHECK(ended == 0);
    report(true);
    loop.advance(1s);
  }
  CHECK(ended == 1);
}
