#include "transport/redis/server_url.h"

#include <doctest/doctest.h>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "settings_text.h"
#include "sse/config.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"
#include "transport/redis/config.h"

namespace sse::redis {
namespace {

/// Returns "SERVER USER PASSWORD" for these settings, or the error.
std::string loginFor(const nlohmann::json& settings) {
  conformance::PollLoop loop;
  conformance::FakeHost host(loop, "n1", "aaaaaaaa");
  const auto config = RedisConfig::of(Settings(test::settingsWith(settings)), host);
  if (!config) return config.error().text;
  const auto login = config->credentials->login();
  return config->servers.front().text() + " " + login.user + " " + login.password;
}

TEST_CASE("a URL gives the server, user and password, whether or not they are escaped") {
  for (const auto& row : {
           std::pair{"redis://red-abc", "red-abc:6379  "},
           {"redis://default:Pw@redis-1.example.com:17000", "redis-1.example.com:17000 default Pw"},
           {"redis://:Pw@h:1/0", "h:1  Pw"},
           {"redis://Pw@h/", "h:6379  Pw"},
           {"redis://:a/B+c=@h:6380", "h:6380  a/B+c="},
           {"redis://a%40b:a%2FB%2Bc%3D@h", "h:6379 a@b a/B+c="},
           {"redis://u:!@#$%^&*?,:[]%41@h", "h:6379 u !@#$%^&*?,:[]%41"},
           {"REDIS_URL=\"redis://u:p@h\"\n", "h:6379 u p"},
           {"redis-cli -u redis://u:p@h", "h:6379 u p"},
           {" VALKEY://u:p@[::1]:7000?family=0&db=0&socket_timeout=5\r\n", "[::1]:7000 u p"},
       }) {
    CHECK(loginFor({{"redis.url", row.first}}) == row.second);
  }
}

TEST_CASE("the scheme or a parameter enables TLS, and no parameter disables it") {
  for (const char* text : {"rediss://h", "valkeys://h", "redis://h?ssl=True", "rediss://h?ssl=false",
                           "rediss://h/0?ssl_cert_reqs=CERT_REQUIRED"}) {
    CAPTURE(text);
    const auto url = ServerUrl::parse(text);
    REQUIRE(url.ok());
    CHECK(url->tls);
  }
  CHECK_FALSE(ServerUrl::parse("redis://h")->tls);
}

TEST_CASE("the path or a parameter selects the database") {
  for (const char* text : {"redis://h/12", "redis://:a/3@h:1/12/", "redis://h?db=12", "redis://h/0?db=12"}) {
    CAPTURE(text);
    const auto url = ServerUrl::parse(text);
    REQUIRE(url.ok());
    CHECK(url->database == 12);
  }
}

TEST_CASE("an unusable URL is explained without its password") {
  for (const auto& row : {
           std::pair{"redis://:hunter2@h/1x", "number for the database"},
           {"redis://:hunter2@h?db=-1", "number for the database"},
           {"redis://default:hunter2", "invalid host or port"},
           {"redis://:hunter2@", "invalid host or port"},
           {"redis://h?password=a@hunter2", "in front of the host"},
           {"redis://h?hunter2", "unsupported parameter"},
           {"rediss://:hunter2@h?ssl_cert_reqs=none", "redis.ca_file"},
           {"redis://:hunter2@a,redis://:hunter2@b", "several"},
           {"redis-cli --tls -u redis://:hunter2@h", "command around"},
           {"h:6380,password=hunter2,ssl=True", ".NET"},
           {"https://:hunter2@h", "REST"},
           {"redis+sentinel://:hunter2@h", "redis.sentinels"},
       }) {
    const auto error = loginFor({{"redis.url", row.first}});
    CAPTURE(error);
    CHECK(error.find(row.second) != std::string::npos);
    CHECK(error.find("hunter2") == std::string::npos);
  }
}

TEST_CASE("other options may complete a URL, but not contradict it") {
  CHECK(loginFor({{"redis.url", "redis://u@h"}, {"redis.password", "p"}}) == "h:6379 u p");
  CHECK(loginFor({{"redis.url", "redis://:p@h"}, {"redis.user", "u"}}) == "h:6379 u p");
  for (const char* key : {"redis.user", "redis.password"}) {
    CHECK(loginFor({{"redis.url", "redis://u:p@h"}, {key, "x"}}).ends_with("remove one of them"));
  }
  for (const char* key : {"redis.servers", "redis.sentinels"}) {
    CHECK(loginFor({{"redis.url", "redis://h"}, {key, {"x"}}}).ends_with("remove one of them"));
  }
}

}  // namespace
}  // namespace sse::redis
