#include "bench/production/newcomer.h"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <thread>
#include <utility>

#include "bench/production/users.h"
#include "bench/publisher.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr std::chrono::milliseconds kPause{250};

void requestOnce(uint16_t port, const Tls* tls, const std::string& request) {
  Poller poller;
  Publisher connection(poller, port, tls, kSeparateSource);
  connection.send(request, 1);
  if (!poller.until([&] { return connection.outstanding() == 0; }, [] { return 0; }, kStallTimeoutMs)) {
    throw std::runtime_error("a request on a new connection timed out");
  }
}

/// The Go servers close a connection that they have not served within ten seconds. The time includes one retry.
double timeRequestMs(const Server& server, const Tls* tls, const std::string& request) {
  const int64_t started = nowNs();
  try {
    requestOnce(server.port(), tls, request);
  } catch (const std::runtime_error&) {
    if (isSseCluster(server.kind())) throw;
    requestOnce(server.port(), tls, request);
  }
  return static_cast<double>(nowNs() - started) / 1e6;
}

}  // namespace

Newcomer::Newcomer(const Server& server, const Tls* tls, std::string request) {
  timeRequestMs(server, tls, request);
  slowest_ms_ = std::async(std::launch::async, [this, &server, tls, request = std::move(request)] {
    double slowest_ms = 0;
    while (!is_stopping_) {
      std::this_thread::sleep_for(kPause);
      slowest_ms = std::max(slowest_ms, timeRequestMs(server, tls, request));
    }
    return slowest_ms;
  });
}

double Newcomer::stop() {
  is_stopping_ = true;
  return slowest_ms_.get();
}

}  // namespace sse::bench
