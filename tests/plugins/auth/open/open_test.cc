#include "auth/open/open.h"

#include <doctest/doctest.h>
#include <vector>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using Json = nlohmann::json;
using Verdict = Decision::Verdict;

namespace {

struct World {
  conformance::FakeLoop loop;
  conformance::FakeHost host{loop, "a", "00000000"};
  auth::open::Open open;

  /// The error's text; empty: it runs.
  std::string start(const Json& lists) {
    Json settings = {
        {"open.subscribe", nullptr}, {"open.publish", nullptr}, {"open.end", nullptr}, {"open.admin", nullptr}};
    settings.update(lists);
    const auto configured = open.configure(host, settings.dump());
    if (!configured) return configured.error().text;
    CHECK(open.start().ok());
    return "";
  }

  Decision check(Action action, std::vector<std::string_view> channels) {
    AuthRequest request;
    request.action = action;
    request.channels = channels;
    return open.check(request, {});
  }
};

}  // namespace

TEST_CASE("without lists everybody is allowed everything, as nobody in particular and for good, and is told so") {
  World world;
  CHECK(world.start(Json::object()).empty());
  for (const auto action : {Action::Publish, Action::Subscribe, Action::Admin}) {
    const auto decision = world.check(action, {});
    CHECK(decision.verdict == Verdict::Allow);
    CHECK(decision.anonymous);
    CHECK(decision.identity.empty());
    CHECK_FALSE(decision.expires);
  }
  CHECK(world.host.log().lines("auth-open").size() == 1);
}

TEST_CASE("one list makes the others empty, and what no list has is left to other plugins") {
  World world;
  CHECK(world.start({{"open.subscribe", {"news", "public/*"}}}).empty());
  CHECK(world.check(Action::Subscribe, {"news", "public/1"}).verdict == Verdict::Allow);
  for (const auto& decision :
       {world.check(Action::Subscribe, {"news", "room"}), world.check(Action::Subscribe, {}),
        world.check(Action::Publish, {"news"}), world.check(Action::Admin, {"news"}), world.check(Action::Admin, {})}) {
    CHECK(decision.verdict == Verdict::Abstain);
  }
  CHECK(world.host.log().lines("auth-open").empty());
}

TEST_CASE("each list gives its own right") {
  for (const auto& [key, action] : {std::pair{"open.subscribe", Action::Subscribe},
                                    {"open.publish", Action::Publish},
                                    {"open.admin", Action::Admin}}) {
    World world;
    CHECK(world.start({{key, {"*"}}}).empty());
    for (const auto asked : {Action::Publish, Action::Subscribe, Action::Admin}) {
      CHECK(world.check(asked, {}).verdict == (asked == action ? Verdict::Allow : Verdict::Abstain));
    }
  }
}

TEST_CASE("everybody may end what open.end or open.publish names, and open.end alone gives nothing else") {
  World world;
  CHECK(world.open.judgesEnding());
  CHECK(world.start({{"open.end", {"run/*"}}}).empty());
  CHECK(world.check(Action::End, {"run/1"}).verdict == Verdict::Allow);
  CHECK(world.check(Action::End, {"news"}).verdict == Verdict::Abstain);
  for (const auto action : {Action::Publish, Action::Subscribe, Action::Admin}) {
    CHECK(world.check(action, {"run/1"}).verdict == Verdict::Abstain);
  }
  CHECK(world.start({{"open.publish", {"news"}}}).empty());
  CHECK(world.check(Action::End, {"news"}).verdict == Verdict::Allow);
}

TEST_CASE("a pattern of an identity is refused, as strangers have none") {
  World world;
  const auto problem = world.start({{"open.publish", {"user-{sub}"}}});
  CHECK(problem.find("open.publish: \"user-{sub}\": ") == 0);
}
