#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "sse/messages.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Responds to OlderEventsWanted. A read that fails is reported as failed, never as an empty page. Owned by the
/// EventLog. [control]
class History {
 public:
  /// `found_end` receives the log's newest number whenever the node has requested it.
  History(Host& host, Session& session, std::function<void(std::uint64_t)> found_end);

  /// Delays reads from `pause` until `resume`. Until the node has received the hole of a failover, it would mistake the
  /// lost events at the end of a page for an eviction.
  void pause() { is_paused_ = true; }
  void resume();

 private:
  void read(const OlderEventsWanted& wanted);
  void readPage(const OlderEventsWanted& wanted);
  void findEnd(const OlderEventsWanted& wanted, Clock::time_point deadline);
  void findLast(const OlderEventsWanted& wanted, Clock::time_point deadline);
  void fail(std::uint64_t ticket);
  Connection::Rejected failure(std::uint64_t ticket);

  Host& host_;
  Session& session_;
  const std::function<void(std::uint64_t)> found_end_;
  bool is_paused_ = false;
  std::deque<OlderEventsWanted> delayed_;
  Registration subscription_;
};

}  // namespace sse::postgres::transport
