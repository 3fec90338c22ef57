#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "shared/postgres/outbox_fence.h"
#include "sse/log_outbox.h"
#include "transport/postgres/health.h"
#include "transport/postgres/pacer.h"
#include "transport/postgres/read_result.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Stores this node's events and notices, one call at a time, and reports each event's outcome. Owned by the EventLog.
/// [control]
class Appender {
 public:
  /// `stored` receives the highest number of each successful call.
  Appender(Host& host, Session& session, Health& health, Duration timeout, std::function<void(std::uint64_t)> stored);

  /// Starts sending. Call it when a new session has read the log to its end.
  void open();
  void close() { is_open_ = false; }
  /// Reports that the log may have lost events whose publishers are still waiting.
  void changeLog() { outbox_.changeLog(); }
  /// Reports that the journal has all events up to Session::reached.
  void delivered();

 private:
  struct Sent {
    std::uint64_t ticket;
    bool is_of_input;
  };

  void offer(const EventsOffered& offered);
  void queue(Notice notice);
  void advance();
  void send();
  void onStored(const Rows& rows);
  void onFailed(const SqlError& error);

  Host& host_;
  Session& session_;
  Health& health_;
  const std::function<void(std::uint64_t)> stored_;
  Counter& calls_;
  Counter& dropped_notices_;
  LogOutbox outbox_;
  OutboxFence fence_;
  Pacer pacer_;
  std::deque<Notice> notices_;
  std::size_t notice_bytes_ = 0;
  std::vector<Sent> sent_;  ///< the events of the call in flight
  bool is_open_ = false;
  bool is_sending_ = false;
  Registration retry_;
  Registration expiry_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::postgres::transport
