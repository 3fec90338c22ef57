#include "setup/advice.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"
#include "setup/node_summary.h"
#include "support/plugin_node.h"

using namespace sse;
using test::has;

namespace {

using Flags = std::vector<std::pair<std::string, std::string>>;

config::Values valuesOf(Flags flags) { return test::Sample{std::move(flags)}.values(); }

/// The ids of what is advised.
std::vector<std::string> advised(Flags flags) {
  std::vector<std::string> ids;
  for (const auto& advice : setup::adviceOn(valuesOf(std::move(flags)))) ids.emplace_back(advice.id);
  return ids;
}

using Ids = std::vector<std::string>;

}  // namespace

TEST_CASE("options of a plugin that is not loaded cause a warning that states the consequence") {
  const auto advice = setup::adviceOn(valuesOf({{"jwt.secret", std::string(32, 's')}, {"jwt.issuer", "me"}}));
  REQUIRE(advice.size() == 1);
  CHECK(std::string(advice[0].id) == "options-unused");
  for (const auto* part : {"jwt.secret, jwt.issuer", "anyone can do everything", "auth (open)"}) {
    CAPTURE(part);
    CHECK(has(advice[0].text, part));
  }
  CHECK_FALSE(has(advice[0].text, "ssss"));
  CHECK(advised({{"gossip.hosts", "a"}, {"discovery", "hosts"}}) == Ids{"options-unused"});
  CHECK(advised({{"auth", "jwt"}, {"jwt.secret", std::string(32, 's')}}).empty());
  CHECK(advised({}).empty());
}

TEST_CASE("auth plugins that are never consulted cause a warning") {
  CHECK(advised({{"auth", "open,jwt"}}) == Ids{"auth-never-asked"});
  CHECK(advised({{"auth", "jwt,open"}}).empty());
  CHECK(advised({{"auth", "open,jwt"}, {"open.subscribe", "*"}}).empty());
}

TEST_CASE("peers that cannot link cause a warning") {
  const Flags peers{{"discovery", "hosts"}, {"hosts.peers", "a:1"}};
  const auto with = [&](const Flags& more) {
    auto flags = peers;
    flags.insert(flags.end(), more.begin(), more.end());
    return advised(flags);
  };
  CHECK(with({}).empty());
  CHECK(with({{"auth", "jwt"}}) == Ids{"peers-without-secret"});
  CHECK(with({{"open.subscribe", "*"}}) == Ids{"peers-without-secret"});
  CHECK(with({{"auth", "jwt"}, {"cluster.secret", "12345678"}}).empty());
  CHECK(advised({{"auth", "jwt"}}).empty());
  CHECK(with({{"relay.tls", "on"}}) == Ids{"relay-tls-one-sided"});
  CHECK(with({{"relay.tls", "on"}, {"tls.certificate", "c.pem"}, {"tls.key", "k.pem"}}).empty());
  CHECK(with({{"relay.tls", "prefer"}}).empty());
}

TEST_CASE("a secret that can be guessed causes a warning") {
  CHECK(advised({{"cluster.secret", "1234567"}}) == Ids{"secret-short"});
  CHECK(advised({{"cluster.secret", "12345678"}}).empty());
  CHECK(advised({}).empty());
}

TEST_CASE("a secret that ends with white space causes a warning, unless it has several lines") {
  for (const char* secret : {"12345678 ", "12345678\n", "12345678\t\r\n"}) {
    CHECK(advised({{"cluster.secret", secret}}) == Ids{"secret-white-space"});
  }
  CHECK(advised({{"cluster.secret", "1234 5678"}}).empty());
  CHECK(advised({{"cluster.secret", "1234\n5678\n"}}).empty());
}

TEST_CASE("a list of origins without CORS causes a warning") {
  CHECK(advised({{"http.cors.origins", "https://a.example"}}) == Ids{"cors-off"});
  CHECK(advised({{"http.cors.origins", "https://a.example"}, {"http.cors.enabled", "true"}}).empty());
}

TEST_CASE("open access causes a warning on request, unless the node listens only on loopback") {
  const auto ids = [](Flags flags) {
    Ids ids;
    for (const auto& advice : setup::adviceOn(valuesOf(std::move(flags)), true)) ids.emplace_back(advice.id);
    return ids;
  };
  CHECK(ids({}) == Ids{"auth-open"});
  CHECK(ids({{"http.address", "127.0.0.1"}}).empty());
  CHECK(ids({{"open.subscribe", "*"}}).empty());
  CHECK(ids({{"auth", "jwt"}}).empty());
}

TEST_CASE("a protocol causes a warning if the transport lacks a feature that it needs") {
  const auto texts = [](Flags flags, const Guarantees& guarantees) {
    std::string texts;
    for (const auto& advice : setup::adviceOnTransport(valuesOf(std::move(flags)), guarantees)) texts += advice.text;
    return texts;
  };
  const auto one = texts({{"protocol", "mercure"}}, {.restricted = true});
  CHECK(has(one, "transport: relay does not support events for several channels"));
  CHECK_FALSE(has(one, "restricted to some clients"));
  CHECK(has(texts({{"protocol", "mercure"}}, {.several = true}), "restricted to some clients"));
  CHECK(texts({{"protocol", "mercure"}}, {.several = true, .restricted = true}).empty());
  CHECK(texts({}, {}).empty());
}

TEST_CASE("options that need presence are named if the transport does not support it") {
  const auto why = [](Flags flags, const Guarantees& guarantees, bool protocol = false) {
    const auto values = valuesOf(std::move(flags));
    return setup::whyNoPresence(values, guarantees, setup::askingForPresence(values, protocol));
  };
  CHECK(has(why({{"presence.channels", "room/*"}}, {}), "presence.channels: presence updates must reach"));
  CHECK(has(why({}, {}, true), "a protocol: presence updates must reach"));
  CHECK(why({}, {}).empty());
  CHECK(why({{"presence.channels", "room/*"}}, {.presence = true}).empty());
  CHECK(why({{"presence.channels", "room/*"}}, {.one_node = true}).empty());
}

TEST_CASE("the summary does not recommend discovery for a transport that needs none") {
  CHECK(setup::summaryOf(valuesOf({{"transport", "redis"}}), {.log = true})
            .ends_with("· peers via the event log in redis"));
  CHECK(setup::summaryOf(valuesOf({}), {.log = true, .one_node = true}).ends_with("· a single node"));
}

TEST_CASE("the summary says where the node listens, who may do what and how it finds others") {
  const auto summary = [](Flags flags) { return setup::summaryOf(valuesOf(std::move(flags)), {}); };
  CHECK(summary({}) ==
        "http://0.0.0.0:8080 · auth open (anyone can do everything) · no peers: set gossip.hosts to join a cluster");
  CHECK(has(summary({{"gossip.hosts", "10.0.0.1"}}), "· peers via gossip"));
  CHECK(summary({{"http.address", "127.0.0.1"},
                 {"http.port", "8443"},
                 {"tls.certificate", "c.pem"},
                 {"auth", "jwt,open"},
                 {"open.subscribe", "*"},
                 {"discovery", "hosts"},
                 {"hosts.peers", "127.0.0.1:8443,b:8443,c:8443"}}) ==
        "https://127.0.0.1:8443 · auth jwt, then open (read only) · 2 peers via hosts");
  CHECK(summary({{"http.address", "::1"},
                 {"http.port", "0"},
                 {"open.subscribe", "news"},
                 {"open.publish", "*"},
                 {"discovery", "hosts"}}) ==
        "http://[::1] at a free port · auth open (read and publish, some channels) · no peers");
}
