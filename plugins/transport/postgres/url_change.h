#pragma once

#include <functional>
#include <string>

#include "sse/standing_warnings.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Applies a reloaded `postgres.url` once a temporary connection has shown that it works. A wrong password is thus
/// reported while the existing connections still serve. Owned by the EventLog. [control]
class UrlChange {
 public:
  /// `moved` is called when the session has switched to the new URL.
  UrlChange(Host& host, UrlOption& url, Session& session, std::function<void()> moved);

  /// Tries the configured URL if it differs from that of an open session, and retries until it works.
  void check();
  void cancel();

 private:
  void onAccepted();
  void onRejected(const SqlError& error);

  Host& host_;
  UrlOption& url_;
  Session& session_;
  const std::function<void()> moved_;
  Link trial_;
  bool is_trying_ = false;
  std::string problem_;
  StandingWarnings warnings_;
  Registration retry_;
};

}  // namespace sse::postgres::transport
