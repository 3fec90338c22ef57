#include "shared/postgres/url.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <libpq-fe.h>
#include <memory>
#include <optional>

namespace sse::postgres {
namespace {

constexpr auto kNone = std::string_view::npos;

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

}  // namespace

std::optional<std::string> settingOf(const std::string& text, std::string_view name) {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> settings(PQconninfoParse(text.c_str(), nullptr),
                                                                                PQconninfoFree);
  if (!settings) return std::nullopt;
  for (const auto* each = settings.get(); each->keyword != nullptr; ++each) {
    if (each->keyword == name && each->val != nullptr) return each->val;
  }
  return "";
}

Result<Url> Url::parse(std::string_view written) {
  Url url;
  url.text_ = written;
  const auto end = written.find("://");
  if (end != kNone && written.find('=') > end) {
    if (auto read = url.readUrl(written.substr(0, end), written.substr(end + 3)); !read) return read.error();
  }
  const auto port = settingOf(url.text_, "port");
  if (!port || written.empty()) {
    return refusal("expected postgresql://user:password@host:5432/database, or libpq key=value pairs" +
                   std::string(kEscapes));
  }
  if (port->find_first_not_of("0123456789, +") != kNone) {
    return refusal("expected a number as the port" + std::string(kEscapes));
  }
  if (!url.suspects_.empty() && settingOf(url.text_, "host")->find('@', 1) != kNone) {
    return refusal("expected one @ before the host" + std::string(kEscapes));
  }
  return url;
}

Result<void> Url::readUrl(std::string_view scheme, std::string_view rest) {
  const auto name = scheme.substr(0, scheme.find('+'));
  if (name != "postgresql" && name != "postgres") {
    const bool plain = scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz+:") == kNone;
    return refusal("expected postgresql://" + (plain ? ", got " + std::string(scheme) + "://" : ""));
  }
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
      const bool secret = behind_password || !suspects_.empty();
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
