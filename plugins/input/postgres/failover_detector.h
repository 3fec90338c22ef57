#pragma once

#include <string>

#include "shared/postgres/connection.h"

namespace sse::postgres {

/// Fails a connection whose query is waiting for a server that is no longer the primary. A pooler keeps such a query
/// queued after its server has crashed, and a shorter query timeout would also end the slow queries of a healthy one.
///
/// While a query is slow, a temporary connection searches the URL's hosts for the primary, starting with the connected
/// host. The watched connection fails only if that host is unusable and a different server accepts writes. Owned by the
/// Database. [control]
class FailoverDetector {
 public:
  FailoverDetector(Host& host, Connection& watched);

  /// Starts watching the open connection, whose server has the given kServerIdentity. Does nothing if the URL has only
  /// one host.
  void start(std::string identity);
  void stop();

 private:
  void checkLater();
  void check();
  void identify();

  Host& host_;
  Connection& watched_;
  Connection search_;
  std::string identity_;
  Registration timer_;
};

}  // namespace sse::postgres
