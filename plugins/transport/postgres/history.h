#pragma once

#include <cstdint>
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
  Registration subscription_;
};

}  // namespace sse::postgres::transport
