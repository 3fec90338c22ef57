// sse-plugin-check limits how long a plugin's calls may take, unless SSE_PLUGIN_CHECK_TIMING is "off".
#include <doctest/doctest.h>
#include <string>

#include "conformance/tool.h"

namespace {

void expectTooSlow(const std::string& plugin, const std::string& setting, const std::string& check,
                   const std::string& finding) {
  tool::expectFailure("loaded/" + plugin, check, finding, "--set " + setting + " --only '" + check + "'");
}

}  // namespace

TEST_CASE("a slow plugin passes if the time limits are turned off") {
  const auto verdict =
      tool::runTool(tool::kZoo + "loaded/auth-broken.so --set broken.defect=blocks --only 'life: start'",
                    "SSE_PLUGIN_CHECK_TIMING=off");
  CAPTURE(verdict.text);
  CHECK(verdict.status == 0);
  CHECK(verdict.says("ok    life: start, drain and stop"));
}

TEST_CASE("a slow plugin fails by default" * doctest::test_suite("timing")) {
  expectTooSlow("auth-broken", "broken.defect=blocks", "life: start, drain and stop",
                "expected a timer's callback to return within ");
  expectTooSlow("auth-broken", "broken.defect=slow-check", "auth: each request gets exactly one decision",
                "expected check to return within ");
  expectTooSlow("protocol-broken", "broken.defect=blocks", "protocol: every request", "expected a response within ");
  expectTooSlow("filter-signing", "signing.defect=slow-on-large --event chat=hello", "filter: check does not block",
                "expected check to return within ");
}
