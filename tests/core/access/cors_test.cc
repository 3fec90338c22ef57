#include "access/cors.h"

#include <doctest/doctest.h>

using namespace sse;
using namespace sse::access;

namespace {

http::Head headWith(std::initializer_list<http::Header> headers) {
  http::Head head;
  for (const auto& header : headers) REQUIRE(head.add(header.name, header.value));
  return head;
}

std::string linesOf(const Cors& cors, const http::Head& head) {
  std::string lines;
  cors.addLines(head, lines);
  return lines;
}

const std::string kExposed =
    "Access-Control-Expose-Headers: Retry-After, WWW-Authenticate, Last-Event-ID, Heartbeat-Interval\r\n";
const std::string kEverybody = "Access-Control-Allow-Origin: *\r\n" + kExposed;

}  // namespace

TEST_CASE("without cors no origin is allowed and nothing is said of it") {
  const Cors cors;
  const auto head = headWith({{"Host", "broker:8080"}, {"Origin", "https://page"}});
  CHECK_FALSE(cors.allows("https://page"));
  CHECK(cors.foreign(head));
  CHECK(linesOf(cors, head).empty());
  CHECK(cors.preflightLines(head, "GET").empty());
}

TEST_CASE("a page of the broker's own host may publish, as may who is no page") {
  const Cors cors;
  CHECK_FALSE(cors.foreign(headWith({{"Host", "Broker:8080"}, {"Origin", "http://broker:8080"}})));
  CHECK_FALSE(cors.foreign(headWith({{"Host", "broker:8080"}})));
  CHECK_FALSE(cors.foreign(headWith({{"Host", "broker:8080"}, {"Sec-Fetch-Site", "same-origin"}})));
  CHECK(cors.foreign(headWith({{"Host", "broker:8080"}, {"Origin", "http://broker"}})));
  CHECK(cors.foreign(headWith({{"Host", "broker:8080"}, {"Origin", "null"}})));
  CHECK(cors.foreign(headWith({{"Host", "broker:8080"}, {"Sec-Fetch-Site", "cross-site"}})));
}

TEST_CASE("the browser's own word about a page counts before Host, which proxies change") {
  const Cors cors;
  const auto site = [&](const char* word, const char* origin, const char* host) {
    return cors.foreign(headWith({{"Host", host}, {"Origin", origin}, {"Sec-Fetch-Site", word}}));
  };
  CHECK_FALSE(site("same-origin", "https://app.example.org", "node-a:8080"));
  CHECK_FALSE(site("none", "https://app.example.org", "node-a:8080"));
  CHECK(site("same-site", "https://app.example.org", "node-a:8080"));
  CHECK(site("same-site", "https://app.example.org", "app.example.org"));
  CHECK(site("cross-site", "https://app.example.org", "app.example.org"));
  CHECK(cors.foreign(headWith({{"Host", "app.example.org"}, {"Sec-Fetch-Site", "same-site"}})));
  CHECK(site("", "https://app.example.org", "node-a:8080"));
  CHECK(site("a new word", "https://app.example.org", "node-a:8080"));
  CHECK_FALSE(site("a new word", "https://app.example.org", "app.example.org"));
  CHECK_FALSE(Cors{true, {"https://app"}}.foreign(
      headWith({{"Host", "b"}, {"Origin", "https://app"}, {"Sec-Fetch-Site", "same-site"}})));
}

TEST_CASE("a host may say the port that its scheme has anyway") {
  const auto foreign = [](const char* origin, const char* host) {
    return Cors().foreign(headWith({{"Host", host}, {"Origin", origin}}));
  };
  CHECK_FALSE(foreign("https://app.example.org", "app.example.org:443"));
  CHECK_FALSE(foreign("https://app.example.org", "App.Example.org:443"));
  CHECK_FALSE(foreign("http://app.example.org", "app.example.org:80"));
  CHECK_FALSE(foreign("https://[::1]", "[::1]:443"));
  CHECK(foreign("https://app.example.org", "app.example.org:80"));
  CHECK(foreign("http://app.example.org", "app.example.org:443"));
  CHECK(foreign("https://app.example.org", "app.example.org:8443"));
  CHECK(foreign("https://app.example.org", "app.example.orgx443"));
  CHECK(foreign("https://app.example.org:8443", "app.example.org:443"));
  CHECK(foreign("capacitor://localhost", "localhost:443"));
  CHECK(foreign("null", "null:443"));
}

TEST_CASE("cors without origins allows every page, without credentials") {
  const Cors cors{true, {}};
  const auto head = headWith({{"Origin", "https://page"}});
  CHECK(cors.allows("https://page"));
  CHECK(linesOf(cors, head) == kEverybody);
  // A cache may keep this answer for a page.
  CHECK(linesOf(cors, headWith({})) == kEverybody);
}

TEST_CASE("cors with origins allows those alone, with credentials, and says that answers differ") {
  const Cors cors{true, {"https://page"}};
  const auto page = headWith({{"Host", "b"}, {"Origin", "https://page"}});
  CHECK_FALSE(cors.foreign(page));
  const std::string allowed =
      "Vary: Origin\r\nAccess-Control-Allow-Origin: https://page\r\nAccess-Control-Allow-Credentials: true\r\n";
  CHECK(linesOf(cors, page) == allowed + kExposed);
  const auto other = headWith({{"Host", "b"}, {"Origin", "https://page.evil"}});
  CHECK(cors.foreign(other));
  CHECK(linesOf(cors, other) == "Vary: Origin\r\n");
  CHECK(linesOf(cors, headWith({})) == "Vary: Origin\r\n");
}

TEST_CASE("who may read may not publish: that takes a list, and cors that is enabled") {
  const auto page = headWith({{"Host", "b"}, {"Origin", "https://page"}, {"Sec-Fetch-Site", "cross-site"}});
  const auto hidden = headWith({{"Host", "b"}, {"Sec-Fetch-Site", "cross-site"}});
  CHECK(Cors{true, {}}.foreign(page));
  CHECK(Cors{true, {}}.foreign(hidden));
  CHECK(Cors{false, {"https://page"}}.foreign(page));
  CHECK_FALSE(Cors{true, {"https://page"}}.foreign(page));
  CHECK(Cors{true, {"https://page"}}.foreign(hidden));
  CHECK_FALSE(Cors{true, {}}.foreign(headWith({{"Host", "b"}, {"Origin", "https://b"}})));
}

TEST_CASE("an origin that no browser sends is told") {
  const std::vector<std::string> good = {"https://page.example",  "http://localhost:3000", "https://[2001:db8::1]:8443",
                                         "capacitor://localhost", "http://10.0.0.1:443",   "https://x_y-z.example"};
  CHECK(wrongOrigins(good).empty());
  for (const auto* wrong : {"*",
                            "null",
                            "page.example",
                            "https://",
                            "https://Page.example",
                            "HTTPS://page.example",
                            "https://page.example/",
                            "https://page.example/a",
                            "https://page.example:443",
                            "http://page.example:80",
                            "https://page.example:",
                            "https://page.example:08",
                            "https://page.example:123456",
                            "https://*.example",
                            "https://u@page.example",
                            "https://[::1",
                            "https://page.example?x",
                            " https://page.example",
                            "://page.example",
                            "https://a:b:1"}) {
    const auto problems = wrongOrigins({"https://good.example", wrong});
    REQUIRE(problems.size() == 1);
    CHECK(problems.front().find("\"" + std::string(wrong) + "\"") != std::string::npos);
    CHECK((problems.front().find("any origin") != std::string::npos) == (std::string_view(wrong) == "*"));
  }
}

TEST_CASE("a preflight is told methods and headers, another OPTIONS is not") {
  const Cors cors{true, {}};
  const auto asks = headWith({{"Origin", "https://page"}, {"Access-Control-Request-Method", "POST"}});
  const auto lines = cors.preflightLines(asks, "GET, POST");
  CHECK(lines.find("Access-Control-Allow-Origin: *\r\n") != std::string::npos);
  CHECK(lines.find("Access-Control-Allow-Methods: GET, POST\r\n") != std::string::npos);
  CHECK(lines.find("Last-Event-ID") != std::string::npos);
  CHECK(lines.find("Idempotency-Key") != std::string::npos);
  CHECK(lines.ends_with("\r\n"));
  const auto plain = cors.preflightLines(headWith({{"Origin", "https://page"}}), "GET");
  CHECK(plain == kEverybody);
}

TEST_CASE("a preflight allows the headers that the page asks for") {
  const Cors cors{true, {}};
  const auto allowed = [&](const std::string& asked) {
    const auto lines = cors.preflightLines(headWith({{"Origin", "https://page"},
                                                     {"Access-Control-Request-Method", "POST"},
                                                     {"Access-Control-Request-Headers", asked}}),
                                           "POST");
    const auto start = lines.find("Access-Control-Allow-Headers: ") + 30;
    return lines.substr(start, lines.find('\r', start) - start);
  };
  const std::string known =
      "Authorization, Cache-Control, Content-Type, Idempotency-Key, Last-Event-ID, Publish-Deadline";
  CHECK(allowed("") == known);
  CHECK(allowed("authorization,content-type") == known);
  CHECK(allowed("content-type,sentry-trace, x-request-id") == known + ", sentry-trace, x-request-id");
  for (const auto* wrong : {"x-one,x two", "x-one,,x-two", "x-one,\"x\"", "x:y"}) CHECK(allowed(wrong) == known);
  CHECK(allowed(std::string(1024, 'x')) == known + ", " + std::string(1024, 'x'));
  CHECK(allowed(std::string(1025, 'x')) == known);
}

TEST_CASE("a refusal says which origin came and which options let it in") {
  const auto has = [](const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; };
  const auto head = headWith({{"Host", "broker:8080"}, {"Origin", "https://page"}});
  const Cors off;
  CHECK(has(off.refusal(head), "\"https://page\""));
  CHECK(has(off.refusal(head), "set http.cors.enabled and add it to http.cors.origins"));
  CHECK(has(off.hidden(head), "\"https://page\""));
  CHECK_FALSE(has(off.hidden(head), "http.cors.origins"));
  const Cors listed{true, {"https://other"}};
  CHECK_FALSE(has(listed.refusal(head), "http.cors.enabled"));
  CHECK_FALSE(listed.hidden(head).empty());
  CHECK(Cors{true, {}}.hidden(head).empty());
  CHECK(Cors{true, {"https://page"}}.hidden(head).empty());
  CHECK(off.hidden(headWith({{"Host", "broker:8080"}})).empty());
  CHECK(off.hidden(headWith({{"Host", "broker:8080"}, {"Origin", "http://broker:8080"}})).empty());
  CHECK(has(off.refusal(headWith({{"Origin", "null"}})), "cannot be allowed"));
  CHECK(has(off.refusal(headWith({{"Sec-Fetch-Site", "cross-site"}})), "without an Origin header"));
}
