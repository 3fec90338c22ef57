#pragma once

#include <ctime>
#include <string>

#include "client/token.h"
#include "sse/result.h"

namespace sse::client {

/// What a node expects of a JSON Web Token. The fields correspond to the `jwt.*` options of the same names.
struct WebTokenConfig {
  std::string secret{};
  std::string algorithm = "HS256";  ///< HS256, HS384 or HS512
  /// The claim that holds the permissions. Here and in `identity_claim`, a leading slash indicates a JSON Pointer.
  std::string claim = "sse";
  std::string identity_claim = "sub";
  std::string issuer{};    ///< empty if no issuer is expected
  std::string audience{};  ///< empty if no audience is expected
};

/// Returns a token with the permissions and name from `command`, signed with the secret. It is valid for one hour
/// unless `command` sets an expiry time. A Code::InvalidArgument error names the invalid flag or option. [any]
Result<std::string> makeWebToken(const TokenCommand& command, const WebTokenConfig& config, std::time_t now);

}  // namespace sse::client
