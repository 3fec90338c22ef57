#include "transport/nats/versions.h"

#include <doctest/doctest.h>
#include <string>

using namespace sse::nats;

TEST_CASE("clustered servers below the minimum version are reported") {
  const auto greeting = [](const std::string& version, const std::string& more) {
    return "INFO {\"server_name\":\"s1\",\"version\":\"" + version + "\"" + more + "} \r\n";
  };
  const std::string cluster = R"(,"cluster":"c")";
  CHECK(tooOld(greeting("2.9.10", cluster)) == "s1 2.9.10");
  CHECK(tooOld(greeting("1.99.99", cluster)) == "s1 1.99.99");
  CHECK(tooOld(greeting("2.9.10", "")).empty());
  CHECK(tooOld(greeting(std::string(kGoodVersion), cluster)).empty());
  CHECK(tooOld(greeting(std::string(kGoodVersion) + "-RC.1", cluster)).empty());
  CHECK(tooOld(greeting("2.100.0", cluster)).empty());
  CHECK(tooOld(greeting("3.0", cluster)).empty());

  CHECK(purgesSafely(greeting("2.10.27", "")));
  CHECK_FALSE(purgesSafely(greeting("2.10.26", "")));
  CHECK_FALSE(purgesSafely(""));
}

TEST_CASE("a malformed server greeting is ignored") {
  for (const auto* text :
       {"", "{", "INFO {}", "HTTP/1.1 400 Bad Request\r\n", "INFO []", "INFO {\"version\":7,\"cluster\":{}}"})
    CHECK(tooOld(text).empty());
}
