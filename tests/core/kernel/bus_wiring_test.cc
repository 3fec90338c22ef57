#include "kernel/bus_wiring.h"

#include <doctest/doctest.h>

#include "core/kernel/http_world.h"
#include "sse/conformance/fake_bus.h"
#include "sse/messages.h"

using namespace sse;

namespace {

struct Wired : test::HttpWorld {
  conformance::FakeBus bus{control};
  kernel::WarningBoard warnings;
  std::vector<Registration> registrations;

  void wire() { registrations = kernel::wireBus(bus, {control, warnings, api, loops}); }
  template <typename Message>
  void say(Message message) {
    bus.publish(std::move(message));
    control.run();
  }
};

}  // namespace

TEST_CASE_FIXTURE(Wired, "plugin warnings are added to the warning board and removed again") {
  wire();
  say(Warned{"peer-lost", "a peer is gone", "hamburg", false});
  CHECK(warnings.rows(control.now()).size() == 1);
  say(WarningEnded{"peer-lost", "hamburg"});
  CHECK(warnings.rows(control.now()).empty());
}
