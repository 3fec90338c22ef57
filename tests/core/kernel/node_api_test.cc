#include "kernel/node_api.h"

#include <array>
#include <doctest/doctest.h>
#include <sstream>
#include <sys/socket.h>

#include "core/kernel/sample_values.h"
#include "replica/replica.h"
#include "support/fake_memory.h"
#include "support/plugin_node.h"

using namespace sse;

namespace {

std::string taken;  ///< what came behind the request of the last connection that Courier got

class Courier final : public Transport {
 public:
  Result<void> configure(Host&, std::string_view) override { return {}; }
  Result<void> start() override { return {}; }
  void stop() override {}
  Guarantees guarantees() const override { return {}; }
  std::vector<std::string> upgrades() const override { return {"courier/1"}; }
  void accept(Upgraded connection) override { taken = connection.received; }
};

const PluginDescriptor kCourier = {SSE_ABI_VERSION,
                                   sizeof(PluginDescriptor),
                                   SSE_BUILD_ID,
                                   Kind::Transport,
                                   "courier",
                                   "1.0",
                                   "takes connections",
                                   nullptr,
                                   0,
                                   []() -> Plugin* { return new Courier; },
                                   [](Plugin* plugin) { delete plugin; }};
const std::array<const PluginDescriptor*, 1> kCourierAlone = {&kCourier};

struct SharedApi : test::Node {
  std::ostringstream out;
  observe::MetricRegistry registry;
  observe::LogSink logs{out, observe::LogFormat::Text, Level::Info, registry};
  config::Values values = test::Sample{}.values();
  const std::unique_ptr<Logger> replica_log = logs.logger("cluster");
  test::FakeMemory memory;
  api::Node shared;
  replica::Replica replica{{info.tag, {}, Duration(1000), shared.state, bus, loop, *replica_log, registry}};
  cluster::PeerCounts peer_counts{bus, loop, [] { return 0; }};
  presence::Presence presence{{info.tag, bus, loop, registry, {}, 0, [](const auto&) {}}};
  kernel::NodeApi api{{values, info, memory.budget, shared, replica.publishing(), replica.others(), peer_counts,
                       presence, plugins, loop, logs, registry, [](const auto& work) { work(); },
                       [] { return std::string("{}"); }, [] { return std::string("no keys"); }}};
};

}  // namespace

TEST_CASE_FIXTURE(SharedApi,
                  "an upgraded connection is passed to the transport for its protocol, on the control thread") {
  REQUIRE(
      run(kernel::PluginCatalogue({}, kCourierAlone), {.discovery = {}, .transport = {"courier"}, .auth = {}}).empty());
  api.usePlugins();
  CHECK(api.shared().upgrades.claims("courier/1"));
  CHECK_FALSE(api.shared().upgrades.claims("other/1"));
  net::Connected socket;
  socket.fd.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  api.shared().upgrades.take("courier/1", "::1", "hello", std::move(socket));
  CHECK(taken.empty());
  loop.run();
  CHECK(taken == "hello");
}

TEST_CASE_FIXTURE(SharedApi, "a node that is not ready reports the reason, also while it starts") {
  CHECK(api.shared().notReady() == "starting: no keys");
  api.shared().state = publish::NodeState::Ready;
  CHECK(api.shared().notReady() == "no keys");
}
