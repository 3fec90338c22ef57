#pragma once
#include <atomic>
#include <future>
#include <string>

#include "bench/server.h"
#include "bench/tls.h"

namespace sse::bench {

/// A client with an address of its own that repeats a request, each time on a new connection: a backend without a
/// connection pool, or a health check. It sends the first request in its constructor, and the others on its own thread.
class Newcomer {
 public:
  /// `tls` may be null.
  Newcomer(const Server& server, const Tls* tls, std::string request);
  ~Newcomer() { is_stopping_ = true; }
  Newcomer(const Newcomer&) = delete;
  Newcomer& operator=(const Newcomer&) = delete;

  /// Returns the longest time from connecting to the response, in milliseconds. Throws std::runtime_error if a request
  /// has failed.
  double stop();

 private:
  std::atomic<bool> is_stopping_{false};
  std::future<double> slowest_ms_;
};

}  // namespace sse::bench
