#include "shared/postgres/hosts.h"

#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "shared/postgres/url.h"

namespace sse::postgres {
namespace {

using Texts = std::vector<std::string>;

Texts settingOfEachHost(const std::string& url, const char* name) {
  Texts values;
  for (const auto& each : splitByHost(url)) values.push_back(settingOf(each, name).value_or("invalid"));
  return values;
}

TEST_CASE("each host of a URL keeps its own port and all other settings") {
  const std::string url = "postgresql://u:a'b%5C%20@a,[::1]:6432/shop?sslmode=verify-full";
  CHECK(settingOfEachHost(url, "host") == Texts{"a", "::1"});
  CHECK(settingOfEachHost(url, "port") == Texts{"", "6432"});
  CHECK(settingOfEachHost(url, "password") == Texts(2, "a'b\\ "));
  CHECK(settingOfEachHost(url, "sslmode") == Texts(2, "verify-full"));
}

TEST_CASE("one port applies to all hosts, and addresses are paired with names") {
  const std::string url = "host=a,b hostaddr=,127.0.0.2 port=6432";
  CHECK(settingOfEachHost(url, "port") == Texts(2, "6432"));
  CHECK(settingOfEachHost(url, "hostaddr") == Texts{"", "127.0.0.2"});
}

TEST_CASE("a single host and lists of different lengths are left to libpq") {
  for (const char* url : {"postgresql://a/shop", "host=a,b,c port=1,2", "host=a,b hostaddr=127.0.0.1"}) {
    CHECK(splitByHost(url) == Texts{url});
  }
}

}  // namespace
}  // namespace sse::postgres
