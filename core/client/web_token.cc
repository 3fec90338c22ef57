#include "client/web_token.h"

#include <array>
#include <optional>

#include <nlohmann/json.hpp>

#include "base/digest.h"
#include "sse/base64.h"

namespace sse::client {
namespace {

using nlohmann::json;

constexpr std::time_t kGoodFor = 3600;

struct Signature {
  std::string_view name;
  base::Sha sha;
  std::size_t least;  ///< minimum secret size that the node requires, in bytes
};
constexpr std::array<Signature, 3> kSignatures{
    {{"HS256", base::Sha::Sha256, 32}, {"HS384", base::Sha::Sha384, 48}, {"HS512", base::Sha::Sha512, 64}}};

Error wrongClaim(const std::string& text) { return {Code::InvalidArgument, "token jwt: " + text}; }

/// Sets the claim `at`, which is either a name or a JSON Pointer.
void place(json& claims, const std::string& at, json value) {
  if (at.starts_with('/')) {
    claims[json::json_pointer(at)] = std::move(value);
  } else {
    claims[at] = std::move(value);
  }
}

std::string part(const json& value) {
  return base64::encodeUrl(value.dump(-1, ' ', false, json::error_handler_t::replace));
}

json claimsOf(const TokenCommand& command, const WebTokenConfig& config, std::time_t now) {
  json claims{{"iat", now}, {"exp", command.expires.empty() ? now + kGoodFor : unixTime(command.expires)}};
  if (!config.issuer.empty()) claims["iss"] = config.issuer;
  if (!config.audience.empty()) claims["aud"] = config.audience;
  if (!command.name.empty()) place(claims, config.identity_claim, command.name);
  json rights{{"publish", command.publish}, {"subscribe", command.subscribe}, {"admin", command.admin}};
  if (!command.end.empty()) rights["end"] = command.end;
  place(claims, config.claim, std::move(rights));
  return claims;
}

}  // namespace

Result<std::string> makeWebToken(const TokenCommand& command, const WebTokenConfig& config, std::time_t now) {
  if (!command.givesRights()) {
    return wrongClaim(
        "expected --subscribe, --publish, --end or --admin, because a token without permissions allows nothing");
  }
  if (config.secret.empty()) {
    return wrongClaim(
        "expected the node's jwt.secret; provide it with -c FILE, the JWT_SECRET variable or --jwt.secret");
  }
  // Default to HS256, because `jwt.algorithm` may name a public-key algorithm, which does not apply to a secret.
  const Signature* signature = &kSignatures.front();
  for (const auto& row : kSignatures) {
    if (row.name == config.algorithm) signature = &row;
  }
  if (config.secret.size() < signature->least) {
    return wrongClaim("expected a secret of at least " + std::to_string(signature->least) + " bytes for " +
                      std::string(signature->name) + ", got " + std::to_string(config.secret.size()));
  }
  try {
    const auto head = part({{"alg", signature->name}, {"typ", "JWT"}});
    const auto text = head + "." + part(claimsOf(command, config, now));
    return text + "." + base64::encodeUrl(base::hmac(signature->sha, config.secret, text));
  } catch (const json::exception&) {
    return wrongClaim(
        "jwt.claim and jwt.identity_claim: expected claim names or JSON Pointers that do not conflict with each other");
  }
}

}  // namespace sse::client
