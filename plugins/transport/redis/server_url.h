#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::redis {

inline constexpr std::uint16_t kServerPort = 6379;

/// The parts of `redis.url`. [any]
struct ServerUrl {
  std::string host;
  std::uint16_t port = kServerPort;
  std::uint32_t database = 0;
  bool tls = false;
  std::string user;
  std::optional<std::string> password;  ///< nullopt if no colon follows the user

  /// Parses `redis[s]://[[user]:password@]host[:port][/database][?parameters]`. Escaping the password is optional.
  /// Errors quote no part of the text, because any part of a malformed URL may belong to its password.
  static Result<ServerUrl> parse(std::string_view text);
};

}  // namespace sse::redis
