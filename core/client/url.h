#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::client {

/// What to connect to and what to ask for.
struct Url {
  std::string host;  ///< name or address, an IPv6 one without brackets
  std::uint16_t port = 80;
  bool tls = false;    ///< https
  std::string target;  ///< path and query as they stood: `a%2Fb` stays one segment

  /// For people and logs: without the query, which may hold a token.
  [[nodiscard]] std::string shown() const;
};

/// Takes `http[s]://host[:port][/path][?query]` apart; characters that a request line cannot carry are percent-encoded.
/// InvalidArgument where it is none of these. [any]
Result<Url> parseUrl(const std::string& text);

/// Whether `text` is meant as a URL and not as the name of a channel. That is also what lacks its `http://`, as
/// `localhost:8080/publish/news`, for parseUrl to refuse. [any]
bool meansUrl(std::string_view text);

/// `url` with one parameter more, such as "last=3". [any]
std::string withQuery(const std::string& url, const std::string& parameter);

/// How often the query of `target` has the parameter `name`. [any]
std::size_t countParameter(const std::string& target, const std::string& name);

/// Where `route` ("publish/") of a channel is at `node`: "http://127.0.0.1:8080/publish/a%2Fb". [any]
std::string channelUrl(const std::string& node, const std::string& route, const std::string& channel);

}  // namespace sse::client
