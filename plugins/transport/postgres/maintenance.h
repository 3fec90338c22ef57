#pragma once

#include <string>

#include "transport/postgres/config.h"
#include "transport/postgres/outbox_monitor.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Evicts old events, erases deleted ones and updates the log's metrics: every second, and continuously while more is
/// due. Owned by the EventLog. [control]
class Maintenance {
 public:
  Maintenance(Host& host, Session& session, const LogConfig& config);

  /// Runs a step, and schedules further ones until the session fails.
  void run();

 private:
  void onResult(const Rows& rows);
  void onFailed(const SqlError& error);

  Host& host_;
  Session& session_;
  const LogConfig config_;
  OutboxMonitor outbox_monitor_;
  Gauge& bytes_;
  Gauge& oldest_age_;
  Gauge& pending_deletions_;
  bool values_lag_;  ///< old events may have values that are not saved yet, so they must not expire
  bool is_running_ = false;
  std::string problem_;
  Registration subscription_;
  Registration timer_;
};

}  // namespace sse::postgres::transport
