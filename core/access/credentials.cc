#include "access/credentials.h"

#include <algorithm>
#include <array>

#include "http/uri.h"
#include "sse/credentials.h"

namespace sse::access {
namespace {

std::string joinedCookies(const http::Head& head) {
  std::string joined;
  for (const auto& line : head.headers()) {
    if (!sameWithoutCase(line.name, "Cookie")) continue;
    joined.append(joined.empty() ? "" : "; ").append(line.value);
  }
  return joined;
}

/// Schemes for which a browser asks its user. It then adds the credentials to requests of other sites' pages, too.
constexpr std::array<std::string_view, 4> kOfBrowsers = {"Basic", "Digest", "NTLM", "Negotiate"};

/// Names under which other servers take a token in the query.
constexpr std::array<std::string_view, 9> kOtherNames = {
    "token", "accessToken", "access-token", "auth_token", "auth", "authorization", "jwt", "api_key", "key"};

}  // namespace

Result<Credentials> credentialsOf(const http::Head& head, std::string_view cookie_name) {
  const auto headers = head.count("Authorization");
  if (headers <= 1 && head.query.empty() && head.count("Cookie") == 0) {
    const auto authorization = headers == 0 ? std::string_view() : head.header("Authorization");
    return Credentials{authorization, {}, {}, headers == 1 && authorization.empty()};
  }
  if (headers > 1) return Error{Code::InvalidArgument, "Authorization: expected one header, got several"};
  auto tokens = http::params(head.query, "access_token");
  // The text of the query stays out of the answer.
  if (!tokens) return Error{Code::InvalidArgument, "access_token: " + tokens.error().text};
  if (tokens->size() > 1) return Error{Code::InvalidArgument, "access_token: expected one parameter, got several"};
  Credentials found;
  found.authorization = head.header("Authorization");
  found.cookie = joinedCookies(head);
  if (!tokens->empty()) found.access_token = std::move(tokens->front());
  const auto cookie = cookieOf(found.cookie, cookie_name);
  found.others_blank = tokens->empty() ? cookie && cookie->empty() : found.access_token.empty();
  found.blank = headers == 1 ? found.authorization.empty() : found.others_blank;
  return found;
}

bool Credentials::ambient() const {
  const auto scheme = authSchemeOf(authorization);
  const bool by_browser =
      std::ranges::any_of(kOfBrowsers, [scheme](auto each) { return sameWithoutCase(each, scheme); });
  return access_token.empty() && (authorization.empty() || by_browser);
}

void Credentials::putInto(AuthRequest& question, std::string_view cookie_name) const {
  question.authorization = authorization;
  question.cookie = cookie;
  question.access_token = access_token;
  question.blank = blank;
  if (!blank) question.token = tokenOf(question, cookie_name);
}

void Credentials::passOverAuthorization(AuthRequest& question, std::string_view cookie_name) const {
  question.authorization = {};
  question.blank = others_blank;
  question.token = others_blank ? std::string_view() : tokenOf(question, cookie_name);
}

std::string missedCredentials(const http::Head& head) {
  const auto authorization = head.header("Authorization");
  if (!authorization.empty() && authSchemeOf(authorization).empty()) {
    return "Authorization: expected \"Bearer\", a space and the token";
  }
  for (const auto name : kOtherNames) {
    const auto found = http::params(head.query, name);
    if (!found || found->empty()) continue;
    return '"' + std::string(name) + "\" in the query is ignored; send the token as access_token";
  }
  return {};
}

}  // namespace sse::access
