#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "sse/header.h"
#include "sse/result.h"

namespace sse {

/// An http or https URL, as parsed by `urlOf`.
struct Url {
  bool tls = false;         ///< https
  std::string host = {};    ///< a name in lower case or a numeric address, an IPv6 one without brackets
  std::uint16_t port = 0;   ///< defaults to 80 or 443
  std::string target = {};  ///< the request target (path and query), such as "/keys?tenant=1"
  std::string user = {};    ///< the text before the @: a user name and an optional password

  /// Returns the value for the Host header, which omits the scheme's default port. [any]
  [[nodiscard]] std::string authority() const {
    const auto name = host.find(':') == std::string::npos ? host : "[" + host + "]";
    return port == (tls ? 443 : 80) ? name : name + ":" + std::to_string(port);
  }

  /// Returns the URL for logging, without the user and the query, which may contain secrets. [any]
  [[nodiscard]] std::string shown() const {
    return (tls ? "https://" : "http://") + authority() + target.substr(0, target.find('?'));
  }
};

/// Parses a host and an optional port, such as "[::1]:8080", into `url`. Returns false if they are invalid. [any]
inline bool takeHostAndPort(std::string_view place, Url& url) {
  const bool bracketed = place.starts_with('[');
  const auto end = bracketed ? place.find(']') : std::min(place.find(':'), place.size());
  if (end == std::string_view::npos) return false;
  url.host = lowered(place.substr(bracketed ? 1 : 0, end - (bracketed ? 1 : 0)));
  place.remove_prefix(end + (bracketed ? 1 : 0));
  if (url.host.empty() || url.host.find_first_of("\\%") != std::string::npos) return false;
  if (place.empty() || place == ":") return true;
  const char* const last = place.data() + place.size();
  const auto [read_to, error] = std::from_chars(place.data() + 1, last, url.port);
  return place.front() == ':' && error == std::errc() && read_to == last && url.port != 0;
}

/// Converts a path and query to a request target, percent-encoding the punctuation that URLs must not contain. [any]
inline std::string requestTargetOf(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string target = text.starts_with('/') ? "" : "/";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::string_view("\"<>\\^`{|}").find(c) == std::string_view::npos) {
      target += c;
    } else {
      target += {'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return target;
}

/// Parses `http[s]://[user@]host[:port][/path][?query]` and discards any fragment. Errors have Code::InvalidArgument
/// and do not quote the URL, which may contain secrets. [any]
inline Result<Url> urlOf(std::string_view text) {
  constexpr std::size_t kMost = 4096;
  const auto visible = [](char c) { return c > ' ' && c <= '~'; };
  if (text.size() > kMost || !std::all_of(text.begin(), text.end(), visible)) {
    return invalid("expected a URL of at most 4096 printable characters without spaces");
  }
  const auto scheme = lowered(text.substr(0, text.find("://")));
  if (scheme.size() == text.size() || (scheme != "http" && scheme != "https")) {
    return invalid("expected an http or https URL");
  }
  Url url;
  url.tls = scheme == "https";
  url.port = url.tls ? 443 : 80;
  text = text.substr(scheme.size() + 3, text.find('#') - scheme.size() - 3);
  auto place = text.substr(0, text.find_first_of("/?"));
  text.remove_prefix(place.size());
  if (const auto at = place.rfind('@'); at != std::string_view::npos) {
    url.user = place.substr(0, at);
    place.remove_prefix(at + 1);
  }
  if (!takeHostAndPort(place, url)) return invalid("expected a URL with a host, and a port from 1 to 65535 if any");
  url.target = requestTargetOf(text);
  return url;
}

}  // namespace sse
