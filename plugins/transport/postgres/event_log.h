#pragma once

#include "transport/postgres/appender.h"
#include "transport/postgres/config.h"
#include "transport/postgres/feed.h"
#include "transport/postgres/health.h"
#include "transport/postgres/history.h"
#include "transport/postgres/maintenance.h"
#include "transport/postgres/session.h"
#include "transport/postgres/url_change.h"
#include "transport/postgres/value_table.h"

namespace sse::postgres::transport {

/// Connects the parts of the transport. The plugin owns it from its start until it stops. [control]
class EventLog {
 public:
  EventLog(Host& host, UrlOption& url, const LogConfig& config);

  void followUrl() { url_change_.check(); }
  /// Withdraws all warnings. Call it before destroying the object.
  void stop();
  [[nodiscard]] Readiness ready() const { return health_.ready(); }

 private:
  void onEntered(const Session::Entry& entry);
  void onDelivered();
  void onCurrent();
  void onFailed(const SqlError& error);

  Host& host_;
  Health health_;
  Session session_;
  Feed feed_;
  Appender appender_;
  History history_;
  ValueTable values_;
  Maintenance maintenance_;
  UrlChange url_change_;
};

}  // namespace sse::postgres::transport
