#include "kernel/readiness_check.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_logger.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;
using namespace std::chrono_literals;
using publish::NodeState;

namespace {

struct Checked {
  conformance::FakeLoop loop;
  conformance::FakeLogger log;
  conformance::FakeMetrics metrics;
  kernel::WarningBoard warnings;
  NodeInfo info;
  Readiness answer;
  std::atomic<NodeState> state{NodeState::Ready};
  kernel::ReadinessCheck check{{[this] { return answer; }, state, info, loop, log, warnings, metrics, 2s}};

  void run(Readiness next) {
    answer = std::move(next);
    check.run();
  }
  std::int64_t gauge() { return metrics.gauge("sse_node_ready", "").value(); }
};

}  // namespace

TEST_CASE_FIXTURE(Checked, "each change of readiness is logged once") {
  run({});
  run({});
  CHECK(gauge() == 1);
  run({false, "no keys"});
  run({false, "no keys"});
  CHECK(gauge() == 0);
  CHECK(check.reason() == "no keys");
  run({});
  CHECK(check.reason().empty());
  REQUIRE(log.lines().size() == 3);
  CHECK(log.lines("ready").size() == 2);
  CHECK(log.lines("not-ready")[0].text == "no keys");
}

TEST_CASE_FIXTURE(Checked, "the not-ready warning has the latest reason, and clears when the node is ready") {
  run({});
  run({false, "no keys"});
  run({false, "no peers"});
  const auto rows = warnings.rows(loop.now());
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].id == "not-ready");
  CHECK(rows[0].text == "no peers");
  CHECK(log.lines("not-ready").size() == 1);
  run({});
  CHECK(warnings.rows(loop.now()).empty());
}

TEST_CASE_FIXTURE(Checked, "a newly started node logs that it is not ready only after a delay") {
  run({false, "no keys"});
  CHECK(check.reason() == "no keys");
  CHECK(log.lines().empty());
  loop.advance(2s);
  run({false, "no keys"});
  CHECK(log.lines("not-ready").size() == 1);
}

TEST_CASE_FIXTURE(Checked, "a starting or draining node is not ready, and does not log that") {
  for (const auto now : {NodeState::Starting, NodeState::Draining}) {
    state = now;
    run({});
    CHECK(gauge() == 0);
  }
  CHECK(log.lines().empty());
}

TEST_CASE_FIXTURE(Checked, "a draining node keeps its readiness reason") {
  state = NodeState::Leaving;
  check.setReason("draining: waits for b");
  run({false, "no keys"});
  CHECK(check.reason() == "draining: waits for b");
}
