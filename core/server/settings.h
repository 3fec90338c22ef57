#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "http/http2_session.h"
#include "sse/metrics.h"

namespace sse {
class Settings;
}

namespace sse::server {

/// Limits of one HTTP server; times in milliseconds.
struct ServerSettings {
  std::size_t headers = 16 << 10;
  std::size_t body = 1 << 20;
  std::int64_t handshake_time_ms = 10'000;
  std::int64_t header_time_ms = 10'000;
  std::int64_t body_time_ms = 30'000;
  std::int64_t piece_time_ms = 300'000;
  std::int64_t idle_time_ms = 95'000;
  bool http2_enabled = true;
  http::Http2Limits http2;  ///< but for `headers` and `body`, which are those above
  std::size_t http2_send_queue = 64 << 10;

  static ServerSettings from(const Settings& settings);
};

/// Metric cells shared by all loops.
struct ServerMetrics {
  explicit ServerMetrics(Metrics& metrics);

  Metrics& metrics;
  Gauge& connections = metrics.gauge("sse_server_connections", "open HTTP connections that are no streams");
  Counter& accepted = metrics.counter("sse_server_accepted_total", "connections accepted");
  Counter& overload_connections = overload("limits.connections");
  Counter& overload_per_address = overload("limits.connections_per_address");
  Counter& accept_paused = acceptPaused("http");
  Counter& accept_paused_admin = acceptPaused("admin");
  Counter& idle_closed =
      metrics.counter("sse_server_idle_closed_total", "idle connections closed to make room for others");
  Counter& requests = metrics.counter("sse_server_requests_total", "requests read");
  Counter& bad_requests = metrics.counter("sse_server_bad_requests_total", "requests that were refused as malformed");
  Counter& timeouts = metrics.counter("sse_server_timeouts_total", "connections closed for slowness or idleness");
  Counter& limited_headers = limited("limits.headers");
  Counter& limited_body = limited("limits.body");
  Counter& limited_handshake_time = limited("limits.handshake_time");
  Counter& limited_header_time = limited("limits.header_time");
  Counter& limited_body_time = limited("limits.body_time");
  Counter& limited_piece_time = limited("limits.piece_time");
  Counter& limited_idle_time = limited("limits.idle_time");
  Counter& tls_handshakes = metrics.counter("sse_server_tls_handshakes_total", "TLS handshakes that were completed");
  Counter& tls_resumed =
      metrics.counter("sse_server_tls_resumed_total", "TLS handshakes that took up an earlier session");
  Counter& tls_failures =
      metrics.counter("sse_server_tls_failures_total", "TLS handshakes that failed, plain HTTP included");
  Counter& tls_timeouts = metrics.counter("sse_server_tls_timeouts_total", "TLS handshakes that took too long");
  Gauge& http2_connections = metrics.gauge("sse_server_http2_connections", "open connections that speak HTTP/2");
  Gauge& http2_streams =
      metrics.gauge("sse_server_http2_streams", "open streams of HTTP/2: requests and event streams");
  Gauge& http2_queued = metrics.gauge("sse_server_http2_queued_bytes", "bytes that wait for sockets of HTTP/2");
  Counter& http2_refused = metrics.counter("sse_server_http2_refused_streams_total", "streams over http2.max_streams");
  std::array<Counter*, 5> http2_floods;  ///< by Http2Flood, without None

  /// The server itself refuses a request, or what should have been one, with `status`. [any]
  void countRefused(int status);
  /// Something took longer than `limit` allows. [any]
  void countLate(Counter& limit);

 private:
  Counter& limited(const char* limit) {
    return metrics.counter("sse_server_limited_total", "requests and connections that a limit ended",
                           {{"limit", limit}});
  }
  Counter& acceptPaused(const char* port) {
    return metrics.counter("sse_server_accept_paused_total",
                           "times a port paused accepting for want of descriptors or room", {{"port", port}});
  }
  Counter& overload(const char* limit) {
    return metrics.counter("sse_server_overload_total", "connections over a limit", {{"limit", limit}});
  }
};

}  // namespace sse::server
