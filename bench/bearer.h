#pragma once
#include <string>
#include <string_view>

namespace sse::bench {

/// What the tokens of the bench are signed with.
inline constexpr std::string_view kJwtSecret = "a secret of the bench, of more than 32 bytes";

/// The `iss` and `aud` claims of a Mercure token. They are only identifiers: nothing connects to them.
inline constexpr std::string_view kMercureIssuer = "https://localhost";
inline constexpr std::string_view kMercureAudience = "https://localhost/.well-known/mercure";

/// An HS256 JWT, valid for an hour, that permits publishing and subscribing to all channels of sse-cluster.
std::string bearerToken();

/// An HS256 JWT for `user`, valid for an hour. `claims` are further members of its JSON payload.
std::string userToken(const std::string& user, const std::string& claims);

/// An HS256 access token (RFC 9068), valid for an hour, that permits publishing to all topics of a Mercure 1 hub.
std::string mercureToken();

/// The same kind of token for `user`, who may receive the private updates of the topic with that name.
std::string mercureUserToken(const std::string& user);

}  // namespace sse::bench
