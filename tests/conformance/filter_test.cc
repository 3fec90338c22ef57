// Each check for filters fails on filter/signing with a defect, and passes without one.
#include <doctest/doctest.h>
#include <string>
#include <string_view>

#include "conformance/tool.h"

namespace {

const std::string kSigning = "loaded/filter-signing";

void expectFilterDefect(const std::string& defect, const std::string& check, std::string_view finding) {
  tool::expectFailure(kSigning, check, finding,
                      "--event chat=hello --set signing.defect=" + defect + " --only '" + check + "'");
}

}  // namespace

TEST_CASE("a correct filter passes every check") { tool::expectSuccess(kSigning, "--event chat=hello"); }

TEST_CASE("a filter whose results depend on earlier events passes") {
  const auto verdict = tool::runTool(tool::kZoo + kSigning + ".so --set signing.defect=rate-limit --only filter:");
  CAPTURE(verdict.text);
  CHECK(verdict.status == 0);
  CHECK(verdict.says("skip  filter: the sample events are accepted: pass --event CHANNEL=DATA"));
  CHECK(verdict.says("results vary on one thread too"));
}

TEST_CASE("a filter that throws, blocks or rejects without a reason fails") {
  expectFilterDefect("rejects-all", "filter: the sample events", "found the rejection \"log in\"");
  expectFilterDefect("throws-on-removal", "filter: unusual events", "for Type::Removal");
  expectFilterDefect("sleeps", "filter: check does not block", "found that it sleeps or waits");
  expectFilterDefect("no-reason", "filter: each rejection", "expected a reason with each rejection");
}

TEST_CASE("a filter that makes changes that the node would reject fails") {
  expectFilterDefect("always-rewrites", "filter: nothing is changed", "found one for Type::RunText");
  expectFilterDefect("cuts-bytes", "filter: rewritten events", "expected rewritten data in UTF-8");
  expectFilterDefect("reserved-name", "filter: rewritten events", "expected a valid event name, found \"gap\"");
  expectFilterDefect("names-endings", "filter: rewritten events", "expected no event name for Type::RunEnding");
}

TEST_CASE("a filter that keeps views or is not thread-safe fails") {
  expectFilterDefect("keeps-view", "filter: no view", "when earlier events have been overwritten");
  expectFilterDefect("logs-view", "filter: no view", "a log line with overwritten text");
  expectFilterDefect("shares-buffer", "filter: check may be called", "expected the single-threaded result");
  expectFilterDefect("reloads-in-steps", "filter: check may be called", "expected the single-threaded result");
}
