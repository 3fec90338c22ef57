#include "sse/url.h"

#include <doctest/doctest.h>
#include <tuple>

using namespace sse;

TEST_CASE("a URL is parsed, and only its origin and path are displayed") {
  const auto url = urlOf("HTTPS://ann:pw@Login.Example:8443/a%2Fb?key=hidden#part");
  REQUIRE(url.ok());
  CHECK(url->tls);
  CHECK(url->host == "login.example");
  CHECK(url->port == 8443);
  CHECK(url->target == "/a%2Fb?key=hidden");
  CHECK(url->user == "ann:pw");
  CHECK(url->authority() == "login.example:8443");
  CHECK(url->shown() == "https://login.example:8443/a%2Fb");
}

TEST_CASE("a URL defaults to the scheme's port and the path /") {
  for (const auto& [text, authority, port, target] :
       {std::tuple("http://a", "a", 80, "/"), std::tuple("https://a:443/x", "a", 443, "/x"),
        std::tuple("http://a:?q=1", "a", 80, "/?q=1"),
        std::tuple("http://[2001:DB8::1]:81/", "[2001:db8::1]:81", 81, "/"),
        std::tuple("http://[::1]", "[::1]", 80, "/"), std::tuple("http://a/{b}", "a", 80, "/%7Bb%7D")}) {
    CAPTURE(text);
    const auto url = urlOf(text);
    REQUIRE(url.ok());
    CHECK(url->authority() == authority);
    CHECK(url->port == port);
    CHECK(url->target == target);
  }
}

TEST_CASE("a URL that is not HTTP or HTTPS is rejected without being echoed") {
  for (const auto* text :
       {"", "hidden", "ftp://hidden/", "http:hidden", "http://", "https:///hidden", "http://hidden:0/",
        "http://hidden:65536/", "http://hidden:x/", "http://[::1/hidden", "http://[::1]8080/hidden", "http://hid den/",
        "http://a/\r\nX: hidden", "http://hid%64en/"}) {
    CAPTURE(text);
    const auto url = urlOf(text);
    REQUIRE_FALSE(url.ok());
    CHECK(url.error().code == Code::InvalidArgument);
    CHECK(url.error().text.starts_with("expected "));
    CHECK(url.error().text.find("hidden") == std::string::npos);
  }
  CHECK_FALSE(urlOf("http://a/" + std::string(4096, 'x')).ok());
}
