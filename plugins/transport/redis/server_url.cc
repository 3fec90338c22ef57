#include "transport/redis/server_url.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "shared/credentials/copied_url.h"
#include "sse/form.h"
#include "sse/header.h"
#include "sse/url.h"

namespace sse::redis {
namespace {

constexpr const char* kExpectedUrl = "expected redis://[USER:PASSWORD@]HOST[:PORT], or rediss:// for TLS";

/// Removes the text up to and including the first `separator` from `rest`, and returns it without the separator.
std::string_view takeUrlPart(std::string_view& rest, char separator) {
  const auto part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

/// A `%` that starts no escape shows that the text was not encoded, so it is then used literally.
std::string decodeUrlPart(std::string_view text) {
  std::string decoded;
  return percentDecode(text, false, decoded) ? decoded : std::string(text);
}

/// Recognizes the other connection strings that providers display next to the URL.
Error describeOtherFormat(std::string_view text) {
  const std::string expected = kExpectedUrl;
  if (text.starts_with("http")) return invalid(expected + ", got an HTTP URL; use the Redis URL, not the REST URL");
  if (text.find(",password=") != std::string_view::npos) {
    return invalid(expected + ", got a .NET connection string; write it as rediss://:PASSWORD@HOST:PORT");
  }
  if (text.find("sentinel://") != std::string_view::npos) {
    return invalid(expected + ", got a Sentinel URL; use redis.sentinels and redis.master instead");
  }
  if (text.find("redis://") != std::string_view::npos || text.find("rediss://") != std::string_view::npos) {
    const bool has_tls_flag = text.find(" --tls") != std::string_view::npos;
    return invalid(expected + credentials::kRemoveWrapper + (has_tls_flag ? ", and use rediss:// for --tls" : ""));
  }
  return invalid(expected);
}

Result<void> parseDatabase(std::string_view number, ServerUrl& url) {
  if (number.ends_with('/')) number.remove_suffix(1);
  if (number.empty()) return {};
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), url.database);
  if (error == std::errc() && end == number.data() + number.size()) return {};
  return invalid("expected a number for the database, as in redis://HOST/1");
}

/// Unknown parameters are errors, because ignoring one could connect with less security than it asks for.
Result<void> applyUrlParameter(std::string_view name, std::string_view value, ServerUrl& url) {
  if (name == "db") return parseDatabase(value, url);
  // These tune other client libraries.
  if (name == "family" || name == "protocol" || name == "decode_responses" || name.ends_with("timeout")) return {};
  if ((name == "ssl" || name == "tls") && (value == "true" || value == "false")) {
    url.tls = url.tls || value == "true";
    return {};
  }
  if (name == "ssl_cert_reqs") {
    if (value == "required" || value == "cert_required") return {};
    return invalid(
        "the server's certificate is always verified; remove ssl_cert_reqs, and set redis.ca_file if the server uses "
        "a private CA");
  }
  return invalid("found an unsupported parameter after the ?; remove it, and use the redis.* options instead");
}

/// Parses `host[:port][/database][?parameters]`, in lower case.
Result<void> parseUrlLocation(std::string_view text, ServerUrl& url) {
  auto path = takeUrlPart(text, '?');
  Url address{.port = kServerPort};
  if (!takeHostAndPort(takeUrlPart(path, '/'), address) ||
      address.host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.:") != std::string::npos) {
    return invalid(std::string(kExpectedUrl) + ", got an invalid host or port");
  }
  url.host = std::move(address.host);
  url.port = address.port;
  auto outcome = parseDatabase(path, url);
  while (outcome && !text.empty()) {
    auto value = takeUrlPart(text, '&');
    const auto name = takeUrlPart(value, '=');
    outcome = applyUrlParameter(name, value, url);
  }
  return outcome;
}

}  // namespace

Result<ServerUrl> ServerUrl::parse(std::string_view text) {
  text = credentials::unwrapUrl(text, {"redis-cli -u", "valkey-cli -u"});
  const auto lower_case = lowered(text);
  ServerUrl url;
  url.tls = lower_case.starts_with("rediss://") || lower_case.starts_with("valkeys://");
  if (!url.tls && !lower_case.starts_with("redis://") && !lower_case.starts_with("valkey://")) {
    return describeOtherFormat(lower_case);
  }
  text.remove_prefix(text.find("://") + 3);
  if (text.find("://") != std::string_view::npos) {
    return invalid("expected one URL, got several; list several servers in redis.servers instead");
  }
  if (lower_case.find("?password=") != std::string::npos || lower_case.find("&password=") != std::string::npos) {
    return invalid(std::string(kExpectedUrl) + "; move the password in front of the host");
  }
  // Generated passwords often contain an unescaped / ? # or @, so the credentials extend to the last @.
  if (const auto at = text.rfind('@'); at != std::string_view::npos) {
    const auto login = text.substr(0, at);
    const auto colon = login.find(':');
    url.user = decodeUrlPart(login.substr(0, colon));
    if (colon != std::string_view::npos) url.password = decodeUrlPart(login.substr(colon + 1));
    text.remove_prefix(at + 1);
  }
  if (const auto parsed = parseUrlLocation(lowered(text), url); !parsed) return parsed.error();
  return url;
}

}  // namespace sse::redis
