#include "replica/append_notifier.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"
#include "sse/messages.h"

using namespace sse;

namespace {

struct Appends {
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  replica::AppendNotifier notifier{bus, loop};
};

}  // namespace

TEST_CASE_FIXTURE(Appends, "many appends become one message with the newest position") {
  const auto messages = bus.record<EventsAppended>();
  notifier.appended(3);
  notifier.notify();
  notifier.appended(5);
  notifier.appended(4);
  notifier.notify();
  loop.run();
  REQUIRE(messages->size() == 1);
  CHECK(messages->front().head == 5);
  CHECK(notifier.newest() == 5);
}

TEST_CASE_FIXTURE(Appends, "nothing is posted without new events or without a subscriber") {
  notifier.appended(1);
  notifier.notify();
  CHECK(loop.waiting() == 0);
  const auto messages = bus.record<EventsAppended>();
  notifier.notify();
  loop.run();
  notifier.notify();
  CHECK(loop.waiting() == 0);
  CHECK(messages->size() == 1);
}
