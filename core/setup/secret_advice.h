#pragma once

#include <array>
#include <string>
#include <vector>

#include "config/values.h"

namespace sse::setup {

/// A warning about a secret that is legal, but probably a mistake. It contains no part of the secret.
struct SecretAdvice {
  const char* id;    ///< one of kSecretAdviceIds
  std::string key;   ///< the name of the option that holds the secret
  std::string text;  ///< what is wrong, and what to do
};

inline constexpr std::array kSecretAdviceIds = {"secret-variable", "secret-placeholder", "secret-lines",
                                                "secret-white-space", "secret-short"};

/// Checks every secret option of the core and of all plugins. [any]
std::vector<SecretAdvice> adviceOnSecrets(const config::Values& values);

/// Like adviceOnSecrets, for a node that has started with `started` and has reloaded `next`. A secret that cannot be
/// reloaded is still in use with its old value, so the advice on that value remains. [any]
std::vector<SecretAdvice> adviceOnReloadedSecrets(const config::Values& started, const config::Values& next);

}  // namespace sse::setup
