#include "bench/bearer.h"

#include <array>
#include <ctime>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace sse::bench {

namespace {

constexpr long kHour = 3600;

/// RFC 4648 section 5, without padding.
std::string base64url(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int length =
      EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                      reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  text.resize(static_cast<size_t>(length));
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  text.resize(text.find_last_not_of('=') + 1);
  return text;
}

/// `claims` are members of a JSON object, to which `sub` and `exp` are added.
std::string signedToken(const std::string& type, const std::string& claims, const std::string& subject = "bench") {
  const std::string payload =
      R"({"sub":")" + subject + R"(",)" + claims + R"(,"exp":)" + std::to_string(std::time(nullptr) + kHour) + "}";
  const std::string text = base64url(R"({"alg":"HS256","typ":")" + type + R"("})") + "." + base64url(payload);
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int size = 0;
  HMAC(EVP_sha256(), kJwtSecret.data(), static_cast<int>(kJwtSecret.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(), &size);
  return text + "." + base64url({reinterpret_cast<const char*>(mac.data()), size});
}

std::string accessToken(const std::string& subject, const std::string& action, const std::string& topic) {
  std::string claims = R"("iss":")" + std::string(kMercureIssuer) + R"(","aud":")" + std::string(kMercureAudience);
  claims += R"(","client_id":"bench","jti":"bench","iat":)" + std::to_string(std::time(nullptr));
  claims += R"(,"authorization_details":[{"type":"https://mercure.rocks/authorization-detail",)";
  claims += R"("actions":[")" + action + R"("],"topics":[{"match":")" + topic + R"("}]}])";
  return signedToken("at+jwt", claims, subject);
}

}  // namespace

std::string bearerToken() { return signedToken("JWT", R"("sse":{"publish":["*"],"subscribe":["*"]})"); }

std::string userToken(const std::string& user, const std::string& claims) { return signedToken("JWT", claims, user); }

std::string mercureToken() { return accessToken("bench", "publish", "*"); }

std::string mercureUserToken(const std::string& user) { return accessToken(user, "subscribe", user); }

}  // namespace sse::bench
