#pragma once

#include <functional>
#include <string>

#include "input/postgres/failover_detector.h"
#include "input/postgres/reader.h"
#include "input/postgres/statements.h"
#include "shared/postgres/connection.h"
#include "shared/postgres/listen_probe.h"
#include "shared/postgres/url.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Keeps a connection to the database for the Reader, from when the node is ready until it stops. Owned by the plugin.
/// [control]
class Database {
 public:
  /// `read_url` is called for each new connection.
  Database(Host& host, std::function<Url()> read_url);

  /// Reconnects if the URL has changed, since it may name another server. No row is lost, as after any disconnection.
  void followUrl();
  /// Releases the lease that makes this node the only reader of the outbox table, so that the next node need not wait
  /// for it to expire. Blocks briefly.
  void end();

 private:
  void connect();
  void disconnect();
  void greet(const Rows& setup);
  void greeted(const Rows& rows);
  void listen();
  void poll(const std::string& why);
  void begin(bool notified);
  void recovered();
  void failed(const std::string& why);

  Host& host_;
  const std::function<Url()> read_url_;
  Url url_;  ///< the current connection's URL; empty until the first connection attempt
  Statements statements_;
  Gauge& connected_;
  Connection connection_;
  FailoverDetector failover_;
  ListenProbe probe_;
  Reader reader_;
  std::string problem_;  ///< the last error that was logged
  StandingWarnings warnings_;
  Registration timer_;
  Registration state_;
};

}  // namespace sse::postgres
