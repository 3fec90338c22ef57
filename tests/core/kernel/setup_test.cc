#include "kernel/setup.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"
#include "sse/conformance/fake_logger.h"
#include "support/plugin_node.h"

using namespace sse;

TEST_CASE("a plugin path that is not a directory causes a warning") {
  const auto warnings = [](const std::string& folder) {
    conformance::FakeLogger log;
    kernel::warnAboutPluginFolders(test::Sample{{{"plugins.path", folder}}}.values(), log);
    return log.lines();
  };
  for (const char* folder : {"/nowhere", "/etc", "/etc/hostname"}) {
    CAPTURE(folder);
    const auto lines = warnings(folder);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].id == "plugins-missing");
    CHECK(lines[0].text.find(folder) != std::string::npos);
  }
  CHECK(warnings(test::kZoo).empty());
}
