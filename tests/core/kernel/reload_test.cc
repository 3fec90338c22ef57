#include "kernel/reload.h"

#include <array>
#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"
#include "support/fake_memory.h"
#include "support/plugin_node.h"

using namespace sse;
using test::Sample;

namespace {

/// Refuses settings that name the issuer "worse".
class Picky final : public Auth {
 public:
  Result<void> configure(Host&, std::string_view json) override {
    if (test::has(std::string(json), "worse")) return invalid("jwt.issuer: expected better, got worse");
    return {};
  }
  Result<void> start() override { return {}; }
  void stop() override {}
  Decision check(const AuthRequest&, std::function<void(Decision)>) override { return {}; }
};

const PluginDescriptor kPicky = {SSE_ABI_VERSION,
                                 sizeof(PluginDescriptor),
                                 SSE_BUILD_ID,
                                 Kind::Auth,
                                 "jwt",
                                 "1.0",
                                 "refuses what is worse",
                                 nullptr,
                                 0,
                                 []() -> Plugin* { return new Picky; },
                                 [](Plugin* plugin) { delete plugin; }};
const std::array<const PluginDescriptor*, 1> kPickyAlone = {&kPicky};

struct Reloaded : test::Node {
  config::Values started = Sample{}.values();
  test::FakeMemory memory;
  kernel::HttpPorts ports{started, memory.budget, metrics};
  kernel::WarningBoard warnings;
  std::vector<std::string> applied;  ///< the log levels that the core got
  kernel::Reload reload{
      {started, plugins, [this](const std::string& owner) { return host(owner); }, ports,
       [this](const config::Values& values, const auto&) { applied.push_back(values.string("log.level")); }, loop, log,
       warnings, metrics}};

  Reloaded() {
    REQUIRE(run(kernel::PluginCatalogue({}, kPickyAlone), {.discovery = {}, .transport = {}, .auth = {"jwt"}}).empty());
  }
  void take(std::vector<std::pair<std::string, std::string>> flags) {
    reload.take(std::make_shared<const config::Values>(Sample{std::move(flags)}.values()));
  }
  std::int64_t refused() { return metrics.gauge("sse_node_reload_failed", "").value(); }
};

}  // namespace

TEST_CASE_FIXTURE(Reloaded, "a configuration that a plugin or the port rejects changes nothing") {
  take({{"log.level", "debug"}, {"jwt.issuer", "worse"}, {"tls.certificate", "/no.pem"}, {"tls.key", "/no.key"}});
  CHECK(applied.empty());
  CHECK(refused() == 1);
  REQUIRE(log.lines("reload-refused").size() == 2);
  CHECK(test::has(log.lines("reload-refused")[0].text, "jwt.issuer"));
  CHECK(test::has(log.lines("reload-refused")[1].text, "/no.pem"));
  CHECK(warnings.rows(loop.now()).size() == 1);
}

TEST_CASE_FIXTURE(Reloaded, "a valid configuration is applied, and clears the warning about a rejected one") {
  reload.refuse({"no such file"});
  take({{"log.level", "debug"}});
  CHECK(applied == std::vector<std::string>{"debug"});
  CHECK(refused() == 0);
  CHECK(log.lines("reloaded").size() == 1);
  CHECK(warnings.rows(loop.now()).empty());
}

TEST_CASE_FIXTURE(Reloaded, "options that need a restart are listed until they are reverted") {
  take({{"http.port", "4711"}});
  REQUIRE(log.lines("reload-needs-restart").size() == 1);
  CHECK(test::has(log.lines("reload-needs-restart")[0].text, "http.port: changed"));
  CHECK(warnings.rows(loop.now()).size() == 1);
  CHECK(metrics.gauge("sse_node_restart_required", "").value() == 1);
  take({});
  CHECK(warnings.rows(loop.now()).empty());
  CHECK(metrics.gauge("sse_node_restart_required", "").value() == 0);
}
