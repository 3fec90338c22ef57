#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <vector>

#include "sse/host.h"
#include "sse/http_client/connection.h"
#include "sse/http_client/message.h"
#include "sse/http_client/resolver.h"

namespace sse::http_client {

/// The configuration and counters that all pools of a client share.
struct Terms {
  HttpClientSettings settings;
  Names names;
  Counter& requests_refused;  ///< requests rejected because `settings.waiting` others were queued
  Counter& answers_refused;   ///< responses rejected because they exceeded a size limit, such as `settings.answer_size`
};

/// The connection pool for one server. It keeps up to `settings.connections` connections open and queues further
/// requests in order. Owned by the client. No callback runs after it is destroyed. [control]
class Pool {
 public:
  using Done = HttpClient::Done;

  /// `terms` outlives the pool.
  Pool(Host& host, Server server, const Terms& terms);
  ~Pool();
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  /// Returns true if no connection is available and the queue is full.
  [[nodiscard]] bool full() const;
  [[nodiscard]] bool unused() const { return lanes_.empty() && queue_.empty(); }
  /// Calls `done` once, within `timeout` and after `send` has returned. The pool must not be full.
  void send(Message message, Duration timeout, Done done);

 private:
  struct Call {
    Message message;
    Done done;
    Duration timeout;
    Clock::time_point end;
    Registration timer = {};
    bool repeated = false;
  };
  struct Lane {
    std::unique_ptr<Connection> connection;
    std::unique_ptr<Call> call;  ///< nullptr: idle
    Clock::time_point idle_since{};
  };

  void dispatch();
  Lane* laneFor();
  /// One connection is always allowed, even if the limit is 0.
  [[nodiscard]] bool mayOpen() const { return lanes_.empty() || lanes_.size() < terms_.settings.connections; }
  [[nodiscard]] Lane* idleLane() const;
  Lane& open();
  void finished(Lane* lane, Result<HttpAnswer> answer);
  void expire(const Call* call);
  void remove(const Lane* lane);
  void count(std::int64_t connections);
  void tidy();

  Host& host_;
  const Server server_;
  const Terms& terms_;
  Resolver resolver_;
  std::deque<std::unique_ptr<Call>> queue_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  Registration tidying_;  ///< timer that closes connections that have been idle for too long
};

}  // namespace sse::http_client
