#include "presence/hook.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace sse::presence;
using namespace std::chrono_literals;

namespace {

/// A ready node with a hook, whose tag lies between those of `senior` and of any junior.
struct Hooked {
  Hooked() {
    http->answer = [this](const HttpRequest& request) {
      if (status == 200) taken += request.body;
      return HttpAnswer{status};
    };
    host.offerHttp(http);
    hook = Hook::create(host, presence, {"http://hook.test/", "key", "secret", "", 10s, 1000}).value();
    presence.watch(hook.get());
    host.bus().publish(NodeStateChanged{NodeStateChanged::State::Ready});
    pass(2s);
  }

  void pass(Duration time) {
    for (; time > 0ms; time -= 50ms) {
      loop.advance(50ms);
      loop.run();
    }
  }
  void comes(const char* client) {
    presence.note({{"room", client, 1}}, true, false);
    pass(100ms);
  }
  [[nodiscard]] bool told(const std::string& word) const { return taken.find('"' + word + '"') != std::string::npos; }
  std::uint64_t dropped() {
    return host.metrics().counter("sse_presence_hook_changes_total", "", {{"outcome", "dropped"}}).value();
  }

  const Tag senior = conformance::tagOf("a");
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "node", "m"};
  std::shared_ptr<conformance::FakeHttp> http = std::make_shared<conformance::FakeHttp>();
  Presence presence{{host.node().tag, host.bus(), loop, host.metrics(), {"room"}, 1000, [](const auto&) {}}};
  std::unique_ptr<Hook> hook;
  int status = 200;
  std::string taken;
};

}  // namespace

TEST_CASE("a request is retried for five minutes, then its changes are counted as dropped") {
  Hooked node;
  node.status = 500;
  node.comes("ann");
  node.pass(Hook::kTimeout - 1s);
  CHECK(node.dropped() == 0);
  CHECK(node.http->requests.size() < 40);
  node.pass(12s);
  CHECK(node.dropped() == 2);
  node.status = 200;
  node.comes("bob");
  node.pass(11s);
  CHECK(node.told("bob"));
  CHECK_FALSE(node.told("ann"));
}

TEST_CASE("a new sender resends only the last minute") {
  Hooked node;
  node.presence.link(node.senior);
  node.pass(2s);
  node.comes("ann");
  node.pass(Hook::kMemory);
  node.comes("bob");
  CHECK(node.http->requests.empty());
  node.presence.lose(node.senior, node.loop.now());
  node.pass(100ms);
  CHECK(node.told("bob"));
  CHECK_FALSE(node.told("ann"));
}

TEST_CASE("a sender still sends valid changes from before a senior node joined") {
  Hooked node;
  node.status = 503;
  node.comes("ann");
  node.comes("bob");
  node.presence.link(node.senior);
  node.pass(2s);
  node.comes("cid");
  node.presence.note({{"room", "bob", 1}}, false, false);
  node.pass(100ms);
  node.status = 200;
  node.pass(11s);
  CHECK(node.told("ann"));
  CHECK_FALSE(node.told("bob"));
  CHECK_FALSE(node.told("cid"));
}

TEST_CASE("clients that joined long before this node started are reported only when they leave") {
  Hooked node;
  const Tag junior = conformance::tagOf("v");
  node.presence.take(PeerPresence{junior, {.whole = true, .here = {{"room", "ann", 1}}}});
  node.pass(1s);
  CHECK(node.http->requests.empty());
  node.presence.take(PeerPresence{junior, {.whole = true}});
  node.pass(Hook::kVacant + 1s);
  CHECK(node.told("member_removed"));
  CHECK(node.told("channel_vacated"));
}

TEST_CASE("a full queue drops and counts its oldest changes") {
  Hooked node;
  const Move comes{{"room", "ann", 1}, true};
  const Move goes{comes.client, false};
  for (std::size_t i = 0; i < Hook::kLimit / 2; ++i) {
    node.hook->moved(comes, node.loop.now());
    node.hook->moved(goes, node.loop.now());
  }
  CHECK(node.dropped() == 1);
}
