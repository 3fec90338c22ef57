#pragma once

#include <doctest/doctest.h>
#include <string>
#include <string_view>
#include <vector>

#include "auth/jwt/judge.h"
#include "plugins/auth/jwt/signer.h"

namespace sse::test {

/// What a case expects: `kAccepted`, or how the reason of the refusal begins.
inline constexpr std::string_view kAccepted = "accepted";
inline constexpr std::string_view kWrongSignature = "the token's signature is invalid";
/// There is no key for the algorithm that the token names.
inline constexpr std::string_view kNoKey = "the token's signing key is unknown";

/// What tokens claim where it does not matter.
inline const nlohmann::json kClaims = {{"sub", "me"}};

/// A token and the only key that it is verified by.
struct Case {
  std::string name;
  nlohmann::json jwk;
  std::string token;
  std::string_view expected;
};

/// `kAccepted`, or why the key or the token is refused.
inline std::string outcomeOf(const Case& one) {
  const auto keys = jwt::KeySet::fromJwks(nlohmann::json{{"keys", nlohmann::json::array({one.jwk})}}.dump());
  if (!keys.ok()) return keys.error().text;
  jwt::KeyRing ring;
  ring.entries.push_back({jwt::Issuer{}, keys.value()});
  const auto judgement = jwt::judge(ring, one.token);
  return judgement.kind == jwt::Judgement::Kind::Good ? std::string(kAccepted) : judgement.reason;
}

inline void check(const std::vector<Case>& cases) {
  for (const Case& one : cases) {
    const std::string outcome = outcomeOf(one);
    CHECK_MESSAGE(outcome.starts_with(one.expected), one.name, ": expected \"", one.expected, "\", got \"", outcome,
                  "\"");
  }
}

}  // namespace sse::test
