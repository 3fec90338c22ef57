#include "client/token.h"

#include <doctest/doctest.h>
#include <sstream>

#include "client/web_token.h"
#include "sse/base64.h"

namespace sse::client {
namespace {

constexpr std::time_t kNow = 1'800'000'000;  // 2027-01-15T08:00:00Z

std::string expiryOf(const std::string& text) {
  const auto command = parseToken({"new"}, {{"expires", text}}, kNow);
  return command ? command->expires : "refused";
}

TokenCommand reader() {
  return {.web = true, .name = "me", .publish = {}, .subscribe = {"news"}, .admin = {}, .expires = {}};
}

std::string wrongBy(const TokenCommand& command, const WebTokenConfig& terms) {
  const auto token = makeWebToken(command, terms, kNow);
  return token ? "" : token.error().text;
}

}  // namespace

TEST_CASE("a token expires at a time, or after a duration") {
  CHECK(expiryOf("2027-01-31T12:00:00Z") == "2027-01-31T12:00:00Z");
  CHECK(expiryOf("30d") == "2027-02-14T08:00:00Z");
  CHECK(expiryOf("1h 30m") == "2027-01-15T09:30:00Z");
  CHECK(expiryOf("").empty());
  for (const auto* text : {"0", "10ms", "30", "soon", "2027-01-31", "99999999d"}) {
    CAPTURE(text);
    CHECK(expiryOf(text) == "refused");
  }
  CHECK(unixTime("2027-01-15T08:00:00Z") == kNow);
}

TEST_CASE("the token command accepts only `new` and `jwt`") {
  CHECK(parseToken({"jwt"}, {}, kNow)->web);
  CHECK(!parseToken({"new"}, {}, kNow)->web);
  CHECK(parseToken({"old"}, {}, kNow).error().text == "token: expected `token new` or `token jwt`");
}

TEST_CASE("the end permission is enough for a token, and is included only if granted") {
  const auto stopper = parseToken({"jwt"}, {{"end", "a,b"}}, kNow).value();
  const auto claims = sse::base64::encodeUrl(
      R"({"exp":1800003600,"iat":1800000000,"sse":{"admin":[],"end":["a","b"],"publish":[],"subscribe":[]}})");
  CHECK(makeWebToken(stopper, {.secret = std::string(64, 's')}, kNow).value().find(claims) != std::string::npos);
  std::ostringstream with;
  std::ostringstream without;
  CHECK(runToken(stopper, with) + runToken(reader(), without) == 0);
  CHECK(with.str().find(R"("end":["a","b"])") != std::string::npos);
  CHECK(without.str().find(R"("end")") == std::string::npos);
}

TEST_CASE("Base64 for URLs has no padding") {
  CHECK(sse::base64::encodeUrl("").empty());
  CHECK(sse::base64::encodeUrl("f") == "Zg");
  CHECK(sse::base64::encodeUrl("fo") == "Zm8");
  CHECK(sse::base64::encodeUrl("foobar") == "Zm9vYmFy");
  CHECK(sse::base64::encodeUrl("\xff\xfe\xfd") == "__79");
}

TEST_CASE("a JSON Web Token has the claims that the node looks for") {
  const std::string secret(64, 's');
  const auto token = makeWebToken(reader(), {.secret = secret}, kNow);
  REQUIRE(token.ok());
  const auto claims = sse::base64::encodeUrl(
      R"({"exp":1800003600,"iat":1800000000,"sse":{"admin":[],"publish":[],"subscribe":["news"]},"sub":"me"})");
  CHECK(token->starts_with(sse::base64::encodeUrl(R"({"alg":"HS256","typ":"JWT"})") + "." + claims + "."));
  auto until = reader();
  until.expires = "2027-01-15T08:00:10Z";
  const auto other = makeWebToken(until,
                                  {.secret = secret,
                                   .algorithm = "HS512",
                                   .claim = "/a/b",
                                   .identity_claim = "user",
                                   .issuer = "i",
                                   .audience = "w"},
                                  kNow);
  REQUIRE(other.ok());
  const auto moved = sse::base64::encodeUrl(
      R"({"a":{"b":{"admin":[],"publish":[],"subscribe":["news"]}},"aud":"w","exp":1800000010,"iat":1800000000,"iss":"i","user":"me"})");
  CHECK(other->starts_with(sse::base64::encodeUrl(R"({"alg":"HS512","typ":"JWT"})") + "." + moved + "."));
}

TEST_CASE("a JSON Web Token that the node would reject is not created") {
  CHECK(wrongBy({.web = true, .name = {}, .publish = {}, .subscribe = {}, .admin = {}, .expires = {}},
                {.secret = std::string(32, 's')})
            .starts_with("token jwt: expected --subscribe"));
  CHECK(wrongBy(reader(), {}).starts_with("token jwt: expected the node's jwt.secret"));
  CHECK(wrongBy(reader(), {.secret = "short"}) == "token jwt: expected a secret of at least 32 bytes for HS256, got 5");
  CHECK(wrongBy(reader(), {.secret = std::string(32, 's'), .claim = "/exp/x"}).starts_with("token jwt: jwt.claim"));
}

}  // namespace sse::client
