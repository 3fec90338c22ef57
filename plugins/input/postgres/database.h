#pragma once

#include <string>

#include "input/postgres/connection.h"
#include "input/postgres/reader.h"
#include "input/postgres/statements.h"
#include "input/postgres/url.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Keeps a connection to the database for the Reader, from when the node is ready until it stops. Owned by the plugin.
/// [control]
class Database {
 public:
  Database(Host& host, Url url);

  /// Gives the lease up, and blocks for a moment. Else the next node would wait for it to run out.
  void end();

 private:
  void connect();
  void greeted(const Rows& rows);
  void probe();
  void endProbe();
  void poll(const std::string& why);
  void begin(bool notified);
  void recovered();
  void failed(const std::string& why);

  Host& host_;
  const Url url_;
  const Statements statements_;
  Gauge& connected_;
  Connection connection_;
  Connection probe_;
  Reader reader_;
  bool probing_ = false;
  std::string problem_;  ///< as it was logged last
  StandingWarnings warnings_;
  Registration timer_;
  Registration state_;
};

}  // namespace sse::postgres
