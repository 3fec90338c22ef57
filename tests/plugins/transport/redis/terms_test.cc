#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "settings_text.h"
#include "sse/config.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"
#include "transport/redis/config.h"

using namespace sse;
using sse::redis::Endpoint;
using sse::redis::RedisConfig;

namespace {

/// What is wrong with the settings, of which `changed` differ from the defaults.
std::string problemOf(const nlohmann::json& changed) {
  conformance::PollLoop loop;
  conformance::FakeHost host(loop, "n1", "aaaaaaaa");
  const auto terms = RedisConfig::of(Settings(test::settingsWith(changed)), host);
  return terms ? "" : terms.error().text;
}

bool says(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("an address has a host and an optional port") {
  CHECK(*Endpoint::of("redis-1:7000", 6379) == Endpoint{"redis-1", 7000});
  CHECK(*Endpoint::of("redis-1", 6379) == Endpoint{"redis-1", 6379});
  CHECK(*Endpoint::of("[::1]:7000", 6379) == Endpoint{"::1", 7000});
  CHECK(Endpoint::of("[::1]:7000", 6379)->text() == "[::1]:7000");
  for (const auto* text : {"", ":7000", "a:0", "a:b", "a:70000", "[::1"}) CHECK_FALSE(Endpoint::of(text, 6379));
}

TEST_CASE("the error names an invalid setting") {
  CHECK(problemOf({}).empty());
  CHECK(says(problemOf({{"redis.servers", {"a:b"}}}), "redis.servers: expected host:port"));
  CHECK(says(problemOf({{"redis.sentinels", {"a:b"}}}), "redis.sentinels: expected host:port"));
  CHECK(says(problemOf({{"redis.servers", nlohmann::json::array()}}), "redis.servers: expected at least one"));
  CHECK(problemOf({{"redis.servers", nlohmann::json::array()}, {"redis.sentinels", {"a"}}}).empty());
  CHECK(says(problemOf({{"redis.servers", {"a:6379/2"}}}), "select a database with redis.url"));
  CHECK(says(problemOf({{"redis.user", "sse"}}), "redis.password: expected"));
  CHECK(says(problemOf({{"redis.prefix", "{a}"}}), "redis.prefix: expected"));
  CHECK(says(problemOf({{"redis.ca_file", "ca.pem"}}), "redis.ca_file: requires redis.tls"));
}
