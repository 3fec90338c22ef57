#include "setup/public_access.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"

using namespace sse;
using setup::PublicAccess;
using test::Sample;

namespace {

std::vector<std::string> problemsOf(const Sample& sample) {
  return setup::emptyOpenLists(sample.input(), sample.values());
}

}  // namespace

TEST_CASE("open without lists allows everything, one list limits it, and no open allows nothing") {
  CHECK(PublicAccess::of(Sample{}.values()).everything());
  CHECK(PublicAccess::of(Sample{}.values()).everywhere());
  const auto none = PublicAccess::of(Sample{{{"auth", "jwt"}}}.values());
  CHECK_FALSE(none.everything());
  CHECK_FALSE(none.everywhere());
  const auto readers = PublicAccess::of(Sample{{{"open.subscribe", "*"}}}.values());
  CHECK_FALSE(readers.everything());
  CHECK_FALSE(readers.everywhere());
  const auto both = PublicAccess::of(Sample{{{"open.subscribe", "*"}, {"open.publish", "*"}}}.values());
  CHECK_FALSE(both.everything());
  CHECK(both.everywhere());
}

TEST_CASE("an empty list of open is a problem wherever it stands") {
  CHECK(problemsOf(Sample{}).empty());
  CHECK(problemsOf(Sample{{{"open.subscribe", "*"}}, {{"OPEN_PUBLISH", "news"}}}).empty());
  const auto flag = problemsOf(Sample{{{"open.subscribe", ""}}});
  REQUIRE(flag.size() == 1);
  CHECK(flag[0].starts_with("command line: open.subscribe: expected at least one"));
  for (const auto* empty : {"", ",", " "}) {
    const auto variable = problemsOf(Sample{{}, {{"OPEN_PUBLISH", empty}}});
    REQUIRE(variable.size() == 1);
    CHECK(variable[0].starts_with("environment OPEN_PUBLISH: open.publish: "));
  }
  CHECK(problemsOf(Sample{{}, {{"SSE_CLUSTER_OPEN_PUBLISH", ""}}}).size() == 1);
}
