#pragma once

#include <cstdint>

#include "sse/standing_warnings.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Warns if the outbox of the postgres input has rows but no node reads it, as when `input` is not configured. Owned by
/// the Maintenance. [control]
///
/// It uses PostgreSQL's table statistics, which need no privilege on the outbox and take no lock on it. A node that
/// reads the outbox shows there, because it updates its lease in `sse_offset` every three seconds.
class OutboxMonitor {
 public:
  OutboxMonitor(Host& host, Session& session);
  ~OutboxMonitor() { warnings_.clear(); }
  OutboxMonitor(const OutboxMonitor&) = delete;
  OutboxMonitor& operator=(const OutboxMonitor&) = delete;

  /// Starts a check if one is due. Requires an open session.
  void poll();

 private:
  void onResult(const Rows& rows);

  Host& host_;
  Session& session_;
  Clock::time_point due_;
  std::int64_t renewals_ = -1;    ///< the number of lease updates at the last check
  Clock::time_point renewed_at_;  ///< when that number last changed, or checks resumed after an outage
  bool is_reported_ = false;
  StandingWarnings warnings_;
};

}  // namespace sse::postgres::transport
