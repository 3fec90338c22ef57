#pragma once

#include <functional>
#include <string>

#include "shared/postgres/connection.h"

namespace sse::postgres {

/// A backend that cannot send notifications to a suspended node blocks vacuum, so the server must disconnect it. Run
/// this only where notifications arrive, because a pooler in transaction mode would leave it set for other clients.
inline constexpr const char* kSetListenerTimeout = "SET tcp_user_timeout = '30s'";

/// Tests whether notifications reach a connection that has run LISTEN, by sending one from a temporary connection. In
/// transaction mode, a connection pooler accepts LISTEN but forwards no notifications. The test is needed only if
/// `pg_backend_pid()` differs from Connection::process. Owned by the owner of the listening connection. [control]
class ListenProbe {
 public:
  /// Explains a negative result in the log.
  static constexpr const char* kNotArriving =
      "notifications are not arriving, which is typical of PgBouncer in transaction mode";

  ListenProbe(Host& host, std::function<void(bool arrived)> done);

  /// Calls `done` within 3.5 s. Until then, the listening connection must run no query, because a pooler does forward
  /// notifications during a transaction.
  void start(const std::string& url, const std::string& channel);
  /// Call it when the listening connection receives a notification while the probe is active.
  void notified() { end(true); }
  void cancel();
  [[nodiscard]] bool active() const { return timeout_.active(); }

 private:
  void giveUpAfter(Duration delay);
  void end(bool arrived);

  Host& host_;
  const std::function<void(bool)> done_;
  Connection sender_;
  Registration timeout_;
};

}  // namespace sse::postgres
