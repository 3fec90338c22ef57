#include "shared/postgres/url.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>

#include "shared/credentials/copied_url.h"
#include "shared/postgres/connection_settings.h"
#include "sse/header.h"

namespace sse::postgres {
namespace {

constexpr auto kNone = std::string_view::npos;
constexpr std::size_t kMaxNameBytes = 63;

/// Parameters that configure the connection pools of frameworks. They are not passed to libpq.
constexpr std::array<std::string_view, 9> kForeign = {"pgbouncer",
                                                      "connection_limit",
                                                      "pool_timeout",
                                                      "socket_timeout",
                                                      "statement_cache_size",
                                                      "prepared_statement_cache_size",
                                                      "max_connection_lifetime",
                                                      "max_idle_connection_lifetime",
                                                      "supa"};

constexpr const char* kExpectedForms =
    "expected postgresql://user:password@host:5432/database, or libpq key=value pairs";
constexpr std::string_view kEscapes = "; in a password, write @ as %40, / as %2F, & as %26 and % as %25";

Error refusal(const std::string& what) { return invalid("postgres.url: " + what); }

std::vector<std::string> splitAt(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

std::string decodeValue(const std::string& value) {
  return settingOf("postgresql:///?dbname=" + value, "dbname").value_or(value);
}

bool isWordAt(const std::string& text, std::size_t at) {
  return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
}

bool containsPassword(const std::string& text) {
  const auto lower_case = lowered(text);
  return lower_case.find("password=") != kNone || lower_case.find("pwd=") != kNone;
}

/// Returns false for a host name with punctuation that belongs to a connection string.
bool isPlausibleHost(const std::string& host) {
  const bool is_socket = host.starts_with('/') || host.starts_with('@');
  return is_socket || host.find_first_of(";=&@") == kNone;
}

/// After a wrong separator or an empty value, libpq reads what follows as part of that value. Connection errors quote
/// most values, so they would reveal the password.
Result<void> checkSeparators(const ConnectionSettings& settings) {
  for (const auto& [name, value] : settings) {
    const bool is_free_text =
        name.ends_with("password") || name.ends_with("application_name") || name.starts_with("oauth");
    if (is_free_text || (name == "options" && value.starts_with('-'))) continue;
    if (value.find("://") != kNone) return refusal("found a URL in the value of " + name + "; use one URL by itself");
    if (containsPassword(value) || (name == "host" && !std::ranges::all_of(splitAt(value, ","), isPlausibleHost))) {
      return refusal("the value of " + name +
                     " contains other parameters; separate key=value pairs with spaces, and "
                     "a URL's parameters with ? and &");
    }
  }
  return {};
}

Error describeUnparsable(const std::string& text) {
  const std::string expected = kExpectedForms;
  if (text.find("postgresql://", 1) != kNone || text.find("postgres://", 1) != kNone || text.find("psql ") != kNone) {
    return refusal(expected + credentials::kRemoveWrapper);
  }
  if (text.find(';') != kNone && containsPassword(text))
    return refusal(expected + ", got a .NET or ODBC connection string");
  if (text.find("://") == kNone && text.find_first_of(":@/") < text.find_first_of("= ")) {
    return refusal(expected + ", got a URL without a scheme; add postgresql:// at the start");
  }
  return refusal(expected + std::string(kEscapes));
}

}  // namespace

std::optional<std::string> settingOf(const std::string& text, std::string_view name) {
  auto settings = parseSettings(text);
  if (!settings) return std::nullopt;
  return (*settings)[std::string(name)];
}

Result<Url> Url::parse(std::string_view written) {
  written = credentials::unwrapUrl(written, {"psql"});
  if (written.empty()) {
    return refusal(
        "the URL is missing; set postgres.url to postgresql://user:password@host:5432/database, or "
        "postgres.url_file to a file that contains it");
  }
  Url url;
  url.text_ = written;
  const auto end = written.find("://");
  if (end != kNone && written.find_first_of("= '\"") > end) {
    if (auto read = url.readUrl(lowered(written.substr(0, end)), written.substr(end + 3)); !read) return read.error();
  }
  auto parsed = parseSettings(url.text_);
  if (!parsed) return describeUnparsable(url.text_);
  auto& settings = *parsed;
  if (!url.suspects_.empty() && settings["host"].find('@', 1) != kNone) {
    return refusal("expected one @ before the host" + std::string(kEscapes));
  }
  if (const auto checked = checkSeparators(settings); !checked) return checked.error();
  if (settings["port"].find_first_not_of("0123456789, +") != kNone) {
    return refusal("expected a number as the port" + std::string(kEscapes));
  }
  // Escaping "user:password" as a whole makes the password a part of the user name, which the server may truncate.
  if (const auto& user = settings["user"]; user.find(':') != kNone) {
    url.suspects_.push_back(user);
    url.suspects_.push_back(user.substr(0, kMaxNameBytes));
  }
  return url;
}

Result<void> Url::readUrl(std::string_view scheme, std::string_view rest) {
  const auto name = scheme.substr(0, scheme.find('+'));
  if (name != "postgresql" && name != "postgres") {
    const bool plain = scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz+:") == kNone;
    return refusal("expected postgresql://" + (plain ? ", got " + std::string(scheme) + "://" : ""));
  }
  if (rest.find_first_of("\r\n") != kNone) return refusal("expected a URL on one line, got several lines");
  const auto first = rest.find_first_of("@/");
  const auto host = first != kNone && rest[first] == '@' ? first + 1 : 0;
  const auto last = rest.rfind('@');
  const auto colon = rest.find(':');
  if (last != kNone && last >= host && colon < last) {
    for (const auto& word : splitAt(rest.substr(colon, last - colon), ":/@?&=,[]")) {
      suspects_.push_back(word);
      suspects_.push_back(decodeValue(word));
    }
  }
  const auto query = rest.find('?', host);
  text_ = "postgresql://" + std::string(rest.substr(0, query));
  return query == kNone ? Result<void>() : readQuery(rest.substr(query + 1));
}

Result<void> Url::readQuery(std::string_view query) {
  char separator = '?';
  bool behind_password = false;
  for (auto parameter : splitAt(query, "&")) {
    const auto name = parameter.substr(0, parameter.find('='));
    const auto value = parameter.substr(std::min(name.size() + 1, parameter.size()));
    if (name == "schema") schema_ = decodeValue(value);
    if (name == "schema" || std::ranges::find(kForeign, name) != kForeign.end()) continue;
    if (name == "ssl" && value != "true") parameter = "sslmode=" + (value == "false" ? "disable" : value);
    if (!settingOf("postgresql:///?" + parameter, "")) {
      const bool secret =
          behind_password || !suspects_.empty() || name == parameter || name.find_first_of(":% ") != kNone;
      return refusal(secret ? "libpq cannot parse one of the parameters" + std::string(kEscapes)
                            : "libpq cannot parse the parameter \"" + name + "\"; correct or remove it");
    }
    behind_password = behind_password || name.ends_with("password");
    text_ += separator + parameter;
    separator = '&';
  }
  return {};
}

std::string Url::mask(std::string message) const {
  constexpr std::string_view kMask = "***";
  for (const auto& word : suspects_) {
    for (auto at = message.find(word); at != kNone; at = message.find(word, at)) {
      const bool whole = !isWordAt(message, at - 1) && !isWordAt(message, at + word.size());
      if (whole) message.replace(at, word.size(), kMask);
      at += whole ? kMask.size() : 1;
    }
  }
  return message;
}

}  // namespace sse::postgres
