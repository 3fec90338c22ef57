#pragma once

#include <string>

#include "shared/postgres/connection.h"
#include "sse/plugin.h"
#include "sse/standing_warnings.h"

namespace sse::postgres::transport {

/// Reports the condition of the event log through readiness, log lines, warnings and the bus. Owned by the EventLog.
/// [control]
class Health {
 public:
  explicit Health(Host& host) : host_(host) {}

  /// A session has read the log to its end.
  void connected();
  void disconnected(const SqlError& error);
  /// The server has rejected an append, but the session continues.
  void rejected(const std::string& why);
  /// The server has stored a new event.
  void stored();
  void stop() { warnings_.clear(); }

  /// A node that has once been ready stays ready during an outage, so that its streams stay open.
  [[nodiscard]] Readiness ready() const;
  /// Empty while the log is available.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  void warn(const std::string& problem);
  void recover();

  Host& host_;
  std::string problem_;
  bool has_started_ = false;
  bool is_compatible_ = true;
  bool awaits_append_ = false;  ///< no append has succeeded since the last rejection
  StandingWarnings warnings_;
  Registration recovery_;
};

}  // namespace sse::postgres::transport
