#pragma once

#include <cstdint>
#include <functional>

#include "transport/postgres/pacer.h"
#include "transport/postgres/read_result.h"
#include "transport/postgres/session.h"
#include "transport/postgres/wakeups.h"

namespace sse::postgres::transport {

/// Reads new events and notices, and publishes them on the bus in order. Owned by the EventLog. [control]
class Feed {
 public:
  struct Callbacks {
    std::function<void()> delivered;  ///< the bus has all events up to Session::reached
    std::function<void()> current;    ///< the feed has caught up for the first time since `start`
  };

  Feed(Host& host, Session& session, Callbacks callbacks);

  void start(std::uint64_t after_notice);
  void stop() { wakeups_.stop(); }
  /// Call it when the session has replaced its connections.
  void listenAgain() { wakeups_.start(); }
  /// Reads as soon as possible.
  void wake();
  /// Reports that the log has this number, so that a polling feed does not wait for its timer.
  void expect(std::uint64_t number);

 private:
  void read();
  void onResult(ReadResult result);
  void deliver(ReadResult& result);

  Host& host_;
  Session& session_;
  const Callbacks callbacks_;
  Counter& recoveries_;
  Wakeups wakeups_;
  Pacer pacer_;
  std::uint64_t last_notice_ = 0;
  std::uint64_t target_ = 0;  ///< the feed is current once it has reached this number
  bool is_current_ = false;
  bool was_ever_current_ = false;
  bool is_stale_ = false;
  bool is_reading_ = false;
};

}  // namespace sse::postgres::transport
