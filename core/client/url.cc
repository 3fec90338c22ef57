#include "client/url.h"

#include <Poco/NumberFormatter.h>
#include <Poco/URI.h>
#include <algorithm>
#include <array>
#include <string_view>

#include "sse/url.h"

namespace sse::client {
namespace {

Error urlError(const std::string& found) {
  return {Code::InvalidArgument, "url: expected http[s]://host[:port]/path, got " + found};
}

/// No blank, control character or byte beyond ASCII.
bool plain(char c) { return c > 0x20 && c < 0x7f; }

std::string encoded(std::string_view target) {
  std::string out = target.starts_with('/') ? "" : "/";
  for (const char c : target) {
    out += plain(c) ? std::string(1, c) : "%" + Poco::NumberFormatter::formatHex(static_cast<unsigned char>(c), 2);
  }
  return out;
}

}  // namespace

std::string Url::shown() const {
  const auto name = host.find(':') == std::string::npos ? host : "[" + host + "]";
  return (tls ? "https://" : "http://") + name + ":" + std::to_string(port) + target.substr(0, target.find('?'));
}

Result<Url> parseUrl(const std::string& text) {
  const auto scheme = std::min(text.find("://"), text.size());
  const auto name = text.substr(0, scheme);
  if (scheme == text.size() || (name != "http" && name != "https")) return urlError("\"" + text + "\"");

  const std::string_view rest = std::string_view(text).substr(scheme + 3);
  const auto end = std::min(rest.find_first_of("/?#"), rest.size());
  const std::string authority(rest.substr(0, end));
  if (!std::ranges::all_of(authority, plain)) return urlError("a host with spaces or non-ASCII characters");
  if (authority.find('@') != std::string::npos)
    return urlError("a URL with a user name; pass a token with --token instead");
  sse::Url place{.port = static_cast<std::uint16_t>(name == "https" ? 443 : 80)};
  if (!takeHostAndPort(authority, place))
    return urlError("\"" + authority + "\": the host is missing, or the port is not between 1 and 65535");
  const auto target = rest.substr(end, rest.find('#', end) - end);
  return Url{place.host, place.port, name == "https", encoded(target)};
}

bool meansUrl(std::string_view text) {
  constexpr std::array<std::string_view, 3> kBegins{"localhost:", "127.0.0.1:", "[::1]:"};
  constexpr std::array<std::string_view, 4> kInside{"://", "/publish/", "/subscribe/", "/channel/"};
  return text.empty() || std::ranges::any_of(kBegins, [text](auto begin) { return text.starts_with(begin); }) ||
         std::ranges::any_of(kInside, [text](auto piece) { return text.find(piece) != std::string_view::npos; });
}

std::string withQuery(const std::string& url, const std::string& parameter) {
  const auto plain = url.substr(0, url.find('#'));
  return plain + (plain.find('?') == std::string::npos ? "?" : "&") + parameter;
}

std::size_t countParameter(const std::string& target, const std::string& name) {
  std::size_t count = 0;
  for (auto at = target.find('?'); at != std::string::npos; at = target.find('&', at + 1)) {
    if (std::string_view(target).substr(at + 1).starts_with(name + "=")) ++count;
  }
  return count;
}

std::string channelUrl(const std::string& node, const std::string& route, const std::string& channel) {
  std::string name;
  Poco::URI::encode(channel, "/?#&;=+%", name);
  return node + "/" + route + name;
}

}  // namespace sse::client
