#include "sse/http_client/message.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "sse/header.h"

namespace sse::http_client {
namespace {

constexpr std::array<std::string_view, 4> kOwnHeaders = {"Host", "Connection", "Content-Length", "Transfer-Encoding"};
constexpr std::array<std::string_view, 5> kIdempotent = {"GET", "HEAD", "OPTIONS", "PUT", "DELETE"};
constexpr std::array<std::string_view, 3> kWithBody = {"POST", "PUT", "PATCH"};

template <std::size_t size>
bool isOneOf(const std::array<std::string_view, size>& all, std::string_view name) {
  return std::any_of(all.begin(), all.end(), [name](auto each) { return sameWithoutCase(each, name); });
}

bool isControl(char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f'; }

/// Errors omit the header's value, which may be a secret.
Result<void> checkHeader(const std::string& name, const std::string& value) {
  if (!isHttpToken(name)) return invalid("headers: expected the name of a header, got \"" + name + '"');
  if (isOneOf(kOwnHeaders, name)) return invalid("headers: " + name + " is set by the client itself; leave it out");
  if (std::any_of(value.begin(), value.end(), isControl)) {
    return invalid("headers: " + name + ": expected a value without line breaks and control characters");
  }
  return {};
}

}  // namespace

Result<Message> messageOf(const HttpRequest& request, const Url& url) {
  if (!isHttpToken(request.method)) return invalid("method: expected one like GET, got \"" + request.method + '"');
  std::string head = request.method + ' ' + url.target + " HTTP/1.1\r\nHost: " + url.authority() + "\r\n";
  bool agent = false;
  for (const auto& [name, value] : request.headers) {
    if (auto good = checkHeader(name, value); !good.ok()) return good.error();
    agent = agent || sameWithoutCase(name, "User-Agent");
    head.append(name).append(": ").append(value).append("\r\n");
  }
  if (!agent) head += "User-Agent: sse-cluster\r\n";
  if (!request.body.empty() || isOneOf(kWithBody, request.method)) {
    head += "Content-Length: " + std::to_string(request.body.size()) + "\r\n";
  }
  return Message{head + "\r\n" + request.body, request.method == "HEAD",
                 request.repeatable || isOneOf(kIdempotent, request.method)};
}

}  // namespace sse::http_client
