#include "access/cors.h"

#include <algorithm>
#include <array>

#include "config/value.h"
#include "sse/header.h"

namespace sse::access {
namespace {

/// The headers of an answer that pages may read besides those that every page may.
constexpr std::string_view kExposed =
    "Access-Control-Expose-Headers: Retry-After, WWW-Authenticate, Last-Event-ID, Heartbeat-Interval\r\n";
/// The headers that requests to a node have use for. Every preflight is told of all, so that a browser asks once.
constexpr std::array<std::string_view, 6> kHeaders = {"Authorization",   "Cache-Control", "Content-Type",
                                                      "Idempotency-Key", "Last-Event-ID", "Publish-Deadline"};
constexpr std::size_t kLongestAsked = 1024;  ///< bytes of Access-Control-Request-Headers

/// `https://host:8443` → `host:8443`.
std::string_view authority(std::string_view origin) {
  const auto scheme = origin.find("://");
  return scheme == std::string_view::npos ? origin : origin.substr(scheme + 3);
}

bool madeOf(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || others.find(c) != std::string_view::npos;
  });
}

bool isPort(std::string_view text) {
  return !text.empty() && text.size() <= 5 && text.front() != '0' &&
         text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// `host[:port]`, where an address of version 6 stands in brackets.
bool isAuthority(std::string_view text, std::string_view own_port) {
  const bool bracketed = text.starts_with('[');
  const auto end = bracketed ? text.find(']') : text.find(':');
  if (bracketed && end == std::string_view::npos) return false;
  const auto host = bracketed ? text.substr(1, end - 1) : text.substr(0, end);
  const auto rest = bracketed ? text.substr(end + 1) : text.substr(host.size());
  if (!madeOf(host, bracketed ? ":." : "-._")) return false;
  return rest.empty() || (rest.front() == ':' && isPort(rest.substr(1)) && rest.substr(1) != own_port);
}

/// The port that an origin of this scheme leaves out; empty: none is known.
std::string_view ownPort(std::string_view scheme) { return scheme == "https" ? "443" : scheme == "http" ? "80" : ""; }

bool isOrigin(std::string_view text) {
  const auto end = text.find("://");
  if (end == std::string_view::npos) return false;
  const auto scheme = text.substr(0, end);
  return madeOf(scheme, "+-.") && isAuthority(authority(text), ownPort(scheme));
}

/// Whether `host`, as a Host header has it, is where pages of `origin` are from. It may say the scheme's own port.
bool isHostOf(std::string_view origin, std::string_view host) {
  const auto place = authority(origin);
  if (http::sameWithoutCase(place, host)) return true;
  const auto port = ownPort(origin.substr(0, origin.find("://")));
  return !port.empty() && host.size() == place.size() + 1 + port.size() && host.ends_with(port) &&
         host[place.size()] == ':' && http::sameWithoutCase(place, host.substr(0, place.size()));
}

/// Adds those of `asked`, a list of names, that are not known yet; nothing where one of them is no name.
void addAsked(std::string_view asked, std::string& out) {
  if (asked.size() > kLongestAsked) return;
  std::string more;
  while (!asked.empty()) {
    const auto end = std::min(asked.find(','), asked.size());
    auto name = asked.substr(0, end);
    asked.remove_prefix(std::min(end + 1, asked.size()));
    while (name.starts_with(' ')) name.remove_prefix(1);
    while (name.ends_with(' ')) name.remove_suffix(1);
    if (!isHttpToken(name)) return;
    if (std::ranges::none_of(kHeaders, [name](auto known) { return http::sameWithoutCase(known, name); })) {
      more.append(", ").append(name);
    }
  }
  out += more;
}

}  // namespace

std::vector<std::string> wrongOrigins(const std::vector<std::string>& origins) {
  std::vector<std::string> problems;
  for (const auto& origin : origins) {
    if (isOrigin(origin)) continue;
    std::string problem =
        "http.cors.origins: expected origins as browsers send them, scheme://host[:port] in lower case"
        " without a path, got \"" +
        origin + "\"";
    if (origin == "*") problem += "; to allow read access from any origin, remove the option";
    problems.push_back(std::move(problem));
  }
  return problems;
}

bool Cors::listed(std::string_view origin) const { return std::ranges::find(origins, origin) != origins.end(); }

bool Cors::allows(std::string_view origin) const { return enabled && (origins.empty() || listed(origin)); }

bool Cors::foreign(const http::Head& head) const {
  const auto origin = head.header("Origin");
  if (enabled && listed(origin)) return false;
  const auto site = head.header("Sec-Fetch-Site");
  const auto says = [site](std::string_view word) { return http::sameWithoutCase(site, word); };
  if (says("same-origin") || says("none")) return false;
  if (says("same-site") || says("cross-site")) return true;
  return !origin.empty() && !isHostOf(origin, head.header("Host"));
}

bool Cors::fromListed(const http::Head& head) const {
  const auto referer = head.header("Referer");
  const auto host = referer.find("://");
  const auto of_referer = host == std::string_view::npos ? "" : referer.substr(0, referer.find('/', host + 3));
  return enabled && (listed(head.header("Origin")) || listed(of_referer));
}

std::string Cors::advice(std::string_view origin) const {
  if (!isOrigin(origin)) return "this origin cannot be allowed; serve the page over http or https";
  return std::string("to allow this origin, ") + (enabled ? "" : "set http.cors.enabled and ") +
         "add it to http.cors.origins";
}

std::string Cors::refusal(const http::Head& head) const {
  const auto origin = head.header("Origin");
  if (origin.empty())
    return "origin: expected a request from this site or from an origin in http.cors.origins, got a cross-site request "
           "without an Origin header";
  return "origin: expected an origin listed in http.cors.origins, got " + config::inQuotes(origin) + "; " +
         advice(origin);
}

std::string Cors::hidden(const http::Head& head) const {
  const auto origin = head.header("Origin");
  if (origin.empty() || allows(origin) || !foreign(head)) return {};
  const auto asked = head.header("Access-Control-Request-Method");
  const bool reads = asked.empty() || asked == "GET";
  const bool off = !enabled && origins.empty();
  return "origin: browsers block this response (CORS) for pages from " + config::inQuotes(origin) + "; " +
         (reads && off ? "to allow cross-origin reads, set http.cors.enabled" : advice(origin));
}

/// If every origin may read, all answers are alike: a cache may give the answer for one page to another.
void Cors::addLines(const http::Head& head, std::string& out) const {
  if (!enabled) return;
  if (origins.empty()) {
    out.append("Access-Control-Allow-Origin: *\r\n").append(kExposed);
    return;
  }
  out += "Vary: Origin\r\n";
  const auto origin = head.header("Origin");
  if (origin.empty() || !listed(origin)) return;
  out.append("Access-Control-Allow-Origin: ").append(origin);
  out.append("\r\nAccess-Control-Allow-Credentials: true\r\n").append(kExposed);
}

std::string Cors::preflightLines(const http::Head& head, std::string_view allow) const {
  std::string out;
  addLines(head, out);
  const auto origin = head.header("Origin");
  if (origin.empty() || !allows(origin) || head.header("Access-Control-Request-Method").empty()) return out;
  out.append("Access-Control-Allow-Methods: ").append(allow).append("\r\nAccess-Control-Allow-Headers: ");
  for (const auto name : kHeaders) out.append(name == kHeaders.front() ? "" : ", ").append(name);
  addAsked(head.header("Access-Control-Request-Headers"), out);
  return out + "\r\nAccess-Control-Max-Age: 86400\r\n";
}

}  // namespace sse::access
