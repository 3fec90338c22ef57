#pragma once

#include <cstdint>
#include <string>

#include "sse/host.h"
#include "sse/standing_warnings.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/session.h"

namespace sse::nats {

/// Reports whether events can be stored: in the node's log, as a standing warning, and on the bus. After a rejected
/// write, it sends test writes to detect the recovery. Owned by EventLog; lives on the control thread.
class Availability {
 public:
  static constexpr std::uint64_t kTestTicket = 0;  ///< the ticket of a test write; no event uses it

  Availability(Host& host, const StreamConfig& config, Session& session, StandingWarnings& warnings)
      : host_(host), config_(config), session_(session), warnings_(warnings) {}

  void markUnavailable(const std::string& what);
  /// Reports that the server rejects writes although the connection works, and schedules a test write.
  void onWriteRejected(const std::string& reason);
  void markHealthy();
  /// Sends a test write if one is due. Requires a connection.
  void testIfDue(Clock::time_point now);
  void onTestResponse(const Message& response);
  /// Why events cannot be stored, or empty.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  Host& host_;
  const StreamConfig& config_;
  Session& session_;
  StandingWarnings& warnings_;
  Clock::time_point test_at_ = kNoDeadline;
  std::string problem_;
};

}  // namespace sse::nats
