#include "kernel/http_ports.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"
#include "sse/conformance/fake_metrics.h"
#include "support/fake_memory.h"
#include "support/plugin_node.h"

using namespace sse;
using kernel::HttpPorts;

TEST_CASE("a port that another node uses is rejected, with any number of loops") {
  test::FakeMemory memory;
  conformance::FakeMetrics metrics;
  const auto free = test::Sample{{{"http.address", "127.0.0.1"}, {"http.port", "0"}}}.values();
  HttpPorts first(free, memory.budget, metrics);
  REQUIRE(first.open(2));
  CHECK(first.http() != 0);
  const auto taken =
      test::Sample{{{"http.address", "127.0.0.1"}, {"http.port", std::to_string(first.http())}}}.values();
  HttpPorts second(taken, memory.budget, metrics);
  const auto refused = second.open(2);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::System);
}

TEST_CASE("invalid port settings are detected without opening a port") {
  test::FakeMemory memory;
  conformance::FakeMetrics metrics;
  const auto values = test::Sample{
      {{"http.address", "nowhere"},
       {"http.port", "4000"},
       {"admin.port", "4000"},
       {"tls.certificate", "/nowhere.pem"},
       {"tls.key",
        "/nowhere.key"}}}.values();
  const auto problems = HttpPorts(values, memory.budget, metrics).problems();
  REQUIRE(problems.size() == 3);
  CHECK(test::has(problems[0], "http.address"));
  CHECK(test::has(problems[1], "admin.port"));
  CHECK(test::has(problems[2], "/nowhere.pem"));
}
