#include "kernel/workers.h"

#include <doctest/doctest.h>
#include <future>

#include "kernel/control_thread.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;

namespace {

struct Pools {
  conformance::FakeMetrics metrics;
  kernel::ControlThread control;
  kernel::Workers workers{control.loop(), 1, metrics};
};

}  // namespace

TEST_CASE_FIXTURE(Pools, "a plugin's call runs on a worker, and its completion on the control thread") {
  std::promise<bool> ended;
  bool worked = false;
  control.start();
  REQUIRE(workers.runForPlugin([&] { worked = !control.loop().inThread(); },
                               [&] { ended.set_value(worked && control.loop().inThread()); }));
  CHECK(ended.get_future().get());
  control.stop();
  CHECK(workers.stop());
}

TEST_CASE_FIXTURE(Pools, "pending pages are rendered before the workers stop") {
  bool made = false;
  workers.runForPage([&] { made = true; });
  CHECK(workers.stop());
  CHECK(made);
}
