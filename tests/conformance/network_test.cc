// sse-plugin-check with discovery and auth plugins that call a real server.
#include <atomic>
#include <doctest/doctest.h>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "conformance/tool.h"
#include "support/dns_server.h"
#include "support/http_endpoint.h"

namespace {

constexpr const char* kNoResponse = "no response";

/// An HTTP server on its own thread that responds after 50 ms. With an empty status, it closes the connection instead,
/// and with `kNoResponse` it leaves it open. It also runs a DNS server for the name nodes.test.
class SlowService {
 public:
  explicit SlowService(std::string status = "200 OK", std::string body = "[]")
      : status_(std::move(status)), body_(std::move(body)), thread_([this] { serve(); }) {}
  ~SlowService() {
    is_stopping_ = true;
    thread_.join();
  }
  SlowService(const SlowService&) = delete;
  SlowService& operator=(const SlowService&) = delete;

  /// The tool's flags for a plugin that calls this server.
  [[nodiscard]] std::string flags(const std::string& defect, const std::string& only, bool own_socket = false) const {
    return "--set remote.port=" + std::to_string(endpoint_.port()) + " --set remote.defect=" + defect + " --only '" +
           only + "'" + (own_socket ? " --set remote.own_socket=true" : "");
  }

  [[nodiscard]] std::string url() const { return endpoint_.url(); }
  [[nodiscard]] std::string dnsAddress() const { return dns_.address(); }

 private:
  void serve() {
    dns_.addresses("nodes.test", {"127.0.0.2"});
    std::vector<sse::Registration> timers;
    while (!is_stopping_) {
      loop_.turn();
      for (const auto& request : std::exchange(endpoint_.asked, {})) {
        timers.push_back(
            loop_.after(sse::Duration(50), [this, connection = request.connection] { respond(connection); }));
      }
    }
  }

  void respond(int connection) {
    if (status_ == kNoResponse) return;
    if (status_.empty()) return endpoint_.hangUp(connection);
    endpoint_.sendIfOpen(connection, sse::test::Endpoint::ok(body_, status_));
  }

  std::string status_;
  std::string body_;
  sse::conformance::PollLoop loop_;
  sse::test::Endpoint endpoint_{loop_};
  sse::test::DnsServer dns_{loop_};
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

void expectRemoteDefect(const std::string& kind, const std::string& defect, const std::string& check,
                        const std::string& finding) {
  const SlowService service;
  for (const bool own_socket : {false, true}) {
    tool::expectFailure("loaded/" + kind + "-remote", check, finding, service.flags(defect, check, own_socket));
  }
}

/// All selected checks must be skipped. The one that passes is the loading of the library.
void expectOnlySkips(const std::string& kind, const std::string& flags, const std::string& reason) {
  const auto verdict = tool::runTool(tool::kZoo + "loaded/" + kind + "-remote.so " + flags);
  CAPTURE(verdict.text);
  CHECK(verdict.says(reason));
  CHECK(verdict.says("\n1 passed, 0 failed"));
}

tool::Verdict checkWebhook(const SlowService& service, const std::string& only) {
  return tool::runTool(tool::kZoo + "../plugins/auth-webhook.so --only '" + only +
                       "' --set webhook.connections=64 --set 'webhook.url=" + service.url() + "'");
}

}  // namespace

TEST_CASE("correct plugins pass with a slow service") {
  const SlowService service;
  for (const bool own_socket : {false, true}) {
    tool::expectSuccess("loaded/discovery-remote", service.flags("none", "discovery:", own_socket));
    for (const char* check : {"auth: each request", "auth: the same", "auth: invalid", "auth: check may"}) {
      tool::expectSuccess("loaded/auth-remote", service.flags("none", check, own_socket));
    }
  }
}

TEST_CASE("the bundled DNS and webhook plugins pass with real servers") {
  const SlowService service("403 Forbidden");
  const std::string plugins = "../plugins/";
  tool::expectSuccess(plugins + "discovery-dns",
                      "--only discovery: --set dns.name=nodes.test. --set dns.server=" + service.dnsAddress());
  const auto webhook = checkWebhook(service, "auth:");
  CAPTURE(webhook.text);
  CHECK(webhook.says("\n5 passed, 0 failed"));  // the check for ending runs does not apply
}

TEST_CASE("a discovery plugin fails for what it does after a slow response") {
  expectRemoteDefect("discovery", "no-port", "discovery: members", "expected members with a port");
  expectRemoteDefect("discovery", "repeats", "discovery: a list", "the same list of 1 members again");
  expectRemoteDefect("discovery", "keeps-client", "discovery: nothing", "expected no MembershipChanged after stop");
  expectRemoteDefect("discovery", "bad-log-id", "names:", "found \"Bad Id\"");
}

TEST_CASE("an auth plugin fails for what it does after a slow response") {
  expectRemoteDefect("auth", "allows-any-token", "auth: invalid", "never to be allowed, found Allow");
  expectRemoteDefect("auth", "responds-twice", "auth: each request", "found a second call");
}

TEST_CASE("no discovery or auth check passes while the service is failing") {
  const SlowService closing("");
  const SlowService overloaded("503 Service Unavailable");
  for (const std::string kind : {"discovery", "auth"}) {
    expectOnlySkips(kind, closing.flags("none", kind + ":"), "did not respond");
    expectOnlySkips(kind, closing.flags("none", kind + ":", true), "did not respond");
    expectOnlySkips(kind, overloaded.flags("none", kind + ":"), "returned only errors");
  }
}

TEST_CASE("the check of invalid credentials names the actions that it cannot test, and does not pass") {
  for (const auto& [permissions, reason] :
       {std::pair{R"({"publish":["*"],"subscribe":["*"]})",
                  "passed for admin, but not checked for publish and subscribe,"},
        {R"({"subscribe":["*"]})", "passed for publish and admin, but not checked for subscribe,"}}) {
    const auto verdict = checkWebhook(SlowService("200 OK", permissions), "auth: invalid");
    CAPTURE(verdict.text);
    CHECK(verdict.says(reason));
    CHECK(verdict.says("\n1 passed, 0 failed"));
  }
}

TEST_CASE("no auth check passes if the plugin decides only on malformed credentials") {
  const auto verdict = checkWebhook(SlowService("404 Not Found"), "auth:");
  CAPTURE(verdict.text);
  CHECK(verdict.says("the plugin returned Unavailable"));
  CHECK(verdict.says("\n1 passed, 0 failed"));
}

TEST_CASE("an auth check is skipped if the service never responds") {
  const SlowService service(kNoResponse);
  const auto verdict = checkWebhook(service, "auth: each request");
  CAPTURE(verdict.text);
  CHECK(verdict.says("did not respond"));
  CHECK(verdict.says("\n1 passed, 0 failed"));
  // On its own socket, this plugin has no timeout.
  expectOnlySkips("auth", service.flags("none", "auth: each request", true), "did not respond");
}

TEST_CASE("members are not reported as valid without a complete list that has one") {
  const SlowService service;
  expectOnlySkips("discovery", service.flags("stays-partial", "discovery: members"), "only partial lists");
  expectOnlySkips("discovery", service.flags("finds-nobody", "discovery: members"), "all lists were empty");
}

TEST_CASE("a complete list may have the same members as the partial list before it") {
  const SlowService service;
  tool::expectSuccess("loaded/discovery-remote", service.flags("finds-nobody", "discovery: a list"));
}
