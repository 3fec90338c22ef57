#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/build_id.h"
#include "sse/header.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "sse/result.h"
#include "sse/tls.h"

namespace sse {

/// Header names and values, in order. A name may occur several times.
using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

/// A request to an HTTP service.
struct HttpRequest {
  std::string url;             ///< an http or https URL that `urlOf` accepts, without a user name or password
  std::string method = "GET";  ///< in upper case
  /// Must not include Host, Connection, Content-Length or Transfer-Encoding, which the client manages itself.
  HttpHeaders headers = {};
  std::string body = {};
  Duration timeout = std::chrono::seconds(10);  ///< total time from `send` to the end of the response
  /// True if the request is idempotent, so that it can safely be sent twice. Set it for a POST without side effects.
  /// GET, HEAD, OPTIONS, PUT and DELETE are always treated as idempotent (RFC 9110 9.2.2).
  bool repeatable = false;
};

/// The response of an HTTP service.
struct HttpAnswer {
  int status = 0;  ///< 200 to 599
  HttpHeaders headers = {};
  std::string body = {};
  Duration waited{};  ///< time from sending the request to the first byte of the response

  /// Returns the comma-separated values of all headers called `name`, ignoring case, or an empty string. [any]
  [[nodiscard]] std::string header(std::string_view name) const { return joinedValues(headers, name); }
};

/// The TLS settings and limits of an HTTP client.
struct HttpClientSettings {
  std::shared_ptr<const TlsClient> tls = nullptr;  ///< from Host::tlsClient; without it, https URLs are rejected
  std::size_t connections = 8;                     ///< maximum per server, at least 1; further requests are queued
  std::size_t waiting = 1024;                      ///< maximum number of queued requests per server
  std::size_t answer_size = std::size_t{1} << 20;  ///< maximum size of a response body, in bytes
  Gauge* open = nullptr;                           ///< counts the open connections
};

/// A non-blocking HTTP/1.1 client that runs on the control thread. Idle connections are kept for reuse for 30 s.
/// Created by `Host::httpClient` and owned by the plugin, which must destroy it in `stop` at the latest. `done` is not
/// called for requests that are still in flight when the client is destroyed.
class SSE_PUBLIC HttpClient {
 public:
  using Done = std::function<void(Result<HttpAnswer> answer)>;

  virtual ~HttpClient() = default;

  /// Sends a request and calls `done` once, always after `send` has returned. `done` may send further requests and may
  /// destroy the client.
  ///
  /// No HTTP status is treated as an error. Redirects are not followed; their target is in the Location header. A
  /// response without a length ends when the connection closes, so check that its body was not truncated.
  ///
  /// Errors omit the URL, which may contain secrets. Prefix their text with your own name for the service.
  /// - Code::InvalidArgument: the request is malformed, or the response is not valid HTTP/1.1
  /// - Code::LimitReached: `waiting` requests are already queued
  /// - Code::TooLarge: the response body exceeds `answer_size`, or the headers exceed 16 KiB
  /// - Code::Timeout: the response was not complete within `timeout`
  /// - Code::Unauthenticated: the server's certificate is rejected, or the server rejects this client's
  /// - Code::Unsupported: https without `tls`, or to a server without TLS
  /// - Code::Unavailable: the name does not resolve, no address accepts a connection, or the connection broke.
  ///
  /// If the server turns out to have closed a reused connection, a repeatable request is retried once on a new
  /// connection. [control]
  virtual void send(const HttpRequest& request, Done done) = 0;
};

}  // namespace sse
