#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"
#include "sse/sdk.h"

extern "C" const sse::PluginDescriptor sse_plugin;  // NOLINT(readability-identifier-naming): the SDK sets this name

namespace {

using namespace std::chrono_literals;

void check(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "not so: %s\n", what);
  std::exit(1);
}

constexpr const char* kSettings =
    R"({"consul.url": "http://consul.test/nodes?dc=1", "consul.token": "secret", "consul.ca_file": null,
        "consul.interval": 5000})";

}  // namespace

int main() {
  sse::conformance::FakeLoop loop;
  sse::conformance::FakeHost host(loop, "self", "self");
  const auto http = std::make_shared<sse::conformance::FakeHttp>();
  host.offerHttp(http);
  const auto heard = host.bus().record<sse::MembershipChanged>();
  const std::unique_ptr<sse::Plugin, void (*)(sse::Plugin*)> plugin(sse_plugin.create(), sse_plugin.destroy);

  http->answer = [](const auto&) { return sse::HttpAnswer{.status = 500}; };
  check(plugin->configure(host, kSettings).ok() && plugin->start().ok(), "it starts while Consul is down");
  loop.run();
  check(http->requests.at(0).url == "http://consul.test/nodes?dc=1", "the URL of the settings is asked");
  check(sse::joinedValues(http->requests.at(0).headers, "X-Consul-Token") == "secret", "with the token");
  check(heard->size() == 1 && heard->at(0).partial, "the node learns that there may be members");
  check(plugin->ready().reason == "http://consul.test/nodes: expected status 200, got 500", "and why it waits");

  http->answer = [](const auto&) {
    return sse::HttpAnswer{.status = 200, .body = R"([
      {"Node": {"Address": "10.0.0.1"}, "Service": {"Address": "", "Port": 8080}},
      {"Node": {"Address": "10.0.0.2"}, "Service": {"Address": "node-2.test", "Port": 81}}])"};
  };
  loop.advance(20s);
  check(heard->size() == 2 && plugin->ready().ready, "members are published once");
  const auto& members = heard->at(1).members;
  check(members.size() == 2 && members[0].address == "10.0.0.1" && members[0].http_port == 8080,
        "a service without an address is at that of its machine");
  check(members[1].address == "node-2.test" && members[1].http_port == 81, "else at its own");

  http->answer = [](const auto&) { return sse::HttpAnswer{.status = 200, .body = R"([{"Service": {}}])"}; };
  loop.advance(20s);
  check(heard->size() == 2 && host.log().lines("consul-unavailable").size() == 2, "a wrong answer changes nothing");
  plugin->stop();
}
