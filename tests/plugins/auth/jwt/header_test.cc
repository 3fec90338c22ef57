#include <doctest/doctest.h>

#include "plugins/auth/jwt/cases.h"

// Every header and payload here is signed by the right key, so that nothing but their text can be wrong.

using namespace sse;
using test::base64Url;
using test::Case;
using test::kAccepted;
using test::kClaims;
using test::kWrongSignature;
using test::Signer;

namespace {

/// A JSON text, and what becomes of its token.
struct Text {
  const char* name;
  std::string text;
  std::string_view expected;
};

constexpr std::string_view kNoHeader = "token header: expected a JSON object without duplicate keys";
constexpr std::string_view kNoPayload = "token payload: expected a JSON object without duplicate keys";
constexpr std::string_view kNoAlg = "token header: expected a string alg";
constexpr std::string_view kOtherAlg = "token header: alg is not an accepted algorithm";
constexpr std::string_view kCrit = "token header: crit";
constexpr std::string_view kNoKid = "token header: expected a string kid";

std::string nested(int depth) {
  return std::string(static_cast<std::size_t>(depth), '[') + std::string(static_cast<std::size_t>(depth), ']');
}

}  // namespace

TEST_CASE("a header must name an accepted algorithm") {
  const Signer signer(jwt::Algorithm::HS256);
  const Text headers[] = {
      {"HS256", R"({"alg":"HS256"})", kAccepted},
      {"none", R"({"alg":"none"})", kOtherAlg},
      {"none in mixed case", R"({"alg":"nOnE"})", kOtherAlg},
      {"HS256 in lower case", R"({"alg":"hs256"})", kOtherAlg},
      {"HS256 and a space", R"({"alg":"HS256 "})", kOtherAlg},
      {"HS256 and a zero byte", R"({"alg":"HS256\u0000"})", kOtherAlg},
      {"no text", R"({"alg":""})", kOtherAlg},
      {"an algorithm for encryption", R"({"alg":"dir","enc":"A128GCM"})", kOtherAlg},
      {"a list", R"({"alg":["HS256"]})", kNoAlg},
      {"null", R"({"alg":null})", kNoAlg},
      {"a number", R"({"alg":256})", kNoAlg},
      {"no alg", R"({"typ":"JWT"})", kNoAlg},
      {"ALG instead", R"({"ALG":"HS256"})", kNoAlg},
      {"nothing", "{}", kNoAlg},
  };
  std::vector<Case> cases;
  for (const auto& [name, text, expected] : headers) {
    cases.push_back({name, signer.jwk(), signer.sign(base64Url(text) + ".e30"), expected});
  }
  const std::string unsigned_text = base64Url(R"({"alg":"none"})") + ".e30.";
  cases.push_back({"none without a signature", signer.jwk(), unsigned_text, kOtherAlg});
  test::check(cases);
}

TEST_CASE("a header must be unambiguous") {
  const Signer signer(jwt::Algorithm::HS256);
  const Text headers[] = {
      {"spaces between members", "{ \"alg\" :\n\"HS256\" }", kAccepted},
      {"letters written as escapes", R"({"\u0061lg":"HS\u003256"})", kAccepted},
      {"alg and ALG", R"({"alg":"HS256","ALG":"none"})", kAccepted},
      {"members that mean nothing here", R"({"typ":"x","cty":7,"alg":"HS256","b64":false,"zip":"DEF"})", kAccepted},
      {"alg twice, none last", R"({"alg":"HS256","alg":"none"})", kNoHeader},
      {"alg twice, none first", R"({"alg":"none","alg":"HS256"})", kNoHeader},
      {"alg twice, the same", R"({"alg":"HS256","alg":"HS256"})", kNoHeader},
      {"alg twice, once as escapes", R"({"alg":"HS256","\u0061lg":"none"})", kNoHeader},
      {"a member twice, further in", R"({"alg":"HS256","x":[{"a":1,"a":2}]})", kNoHeader},
      {"text behind", R"({"alg":"HS256"} x)", kNoHeader},
      {"an object behind", R"({"alg":"HS256"}{"alg":"none"})", kNoHeader},
      {"a zero byte behind", std::string(R"({"alg":"HS256"})") + '\0', kNoHeader},
      {"a comma behind the last member", R"({"alg":"HS256",})", kNoHeader},
      {"a comment", R"({"alg":"HS256"/**/})", kNoHeader},
      {"single quotes", R"({'alg':'HS256'})", kNoHeader},
      {"bytes that are no UTF-8", "{\"alg\":\"HS256\",\"x\":\"\xff\"}", kNoHeader},
      {"a list", R"([{"alg":"HS256"}])", kNoHeader},
      {"a text", R"("HS256")", kNoHeader},
      {"nested 16 deep", R"({"alg":"HS256","x":)" + nested(15) + "}", kAccepted},
      {"nested 17 deep", R"({"alg":"HS256","x":)" + nested(16) + "}", kNoHeader},
      {"kid", R"({"alg":"HS256","kid":"1"})", kAccepted},
      {"kid, a number", R"({"alg":"HS256","kid":1})", kNoKid},
      {"kid, null", R"({"alg":"HS256","kid":null})", kNoKid},
      {"crit", R"({"alg":"HS256","crit":["b64"],"b64":false})", kCrit},
      {"crit with what is no extension", R"({"alg":"HS256","crit":["alg"]})", kCrit},
      {"crit, empty", R"({"alg":"HS256","crit":[]})", kCrit},
      {"crit, null", R"({"alg":"HS256","crit":null})", kCrit},
  };
  std::vector<Case> cases;
  for (const auto& [name, text, expected] : headers) {
    cases.push_back({name, signer.jwk(), signer.sign(base64Url(text) + ".e30"), expected});
  }
  test::check(cases);
}

TEST_CASE("a payload must be an unambiguous object") {
  const Signer signer(jwt::Algorithm::HS256);
  const Text payloads[] = {
      {"nothing claimed", "{}", kAccepted},
      {"a claim", R"({"sub":"me"})", kAccepted},
      {"colons and escapes in strings", R"({"a:":"\":","b":["\\",":",{"c":null}]})", kAccepted},
      {"a claim twice, the second with members", R"({"a":1,"a":{"b":1}})", kNoPayload},
      {"a claim twice", R"({"sub":"me","sub":"you"})", kNoPayload},
      {"a right twice", R"({"sse":{"publish":[],"publish":["*"]}})", kNoPayload},
      {"a list", "[]", kNoPayload},
      {"plain text", "me", kNoPayload},
  };
  std::vector<Case> cases;
  for (const auto& [name, text, expected] : payloads) {
    cases.push_back(
        {name, signer.jwk(), signer.sign(base64Url(R"({"alg":"HS256"})") + "." + base64Url(text)), expected});
  }
  test::check(cases);
}

TEST_CASE("a key that is embedded in a token is ignored") {
  const Signer owner(jwt::Algorithm::ES256);
  const Signer stranger(jwt::Algorithm::ES256);
  const nlohmann::json headers[] = {{{"jwk", stranger.jwk()}},
                                    {{"jku", "https://issuer.test/keys"}},
                                    {{"x5u", "https://issuer.test/certificate"}},
                                    {{"x5c", {stranger.pem()}}}};
  std::vector<Case> cases;
  for (const auto& header : headers) {
    const std::string name = header.begin().key();
    cases.push_back({name + ", signed by the known key", owner.jwk(), owner.token(kClaims, header), kAccepted});
    cases.push_back({name + ", signed by another", owner.jwk(), stranger.token(kClaims, header), kWrongSignature});
  }
  test::check(cases);
}
