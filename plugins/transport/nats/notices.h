#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "sse/host.h"
#include "sse/standing_warnings.h"
#include "transport/nats/connection.h"

namespace sse::nats {

/// Carries *notices*, the short texts with which nodes share presence, as core NATS messages on a subject outside any
/// stream. The subject is used only if presence is enabled, so the NATS user otherwise needs no permission for it.
/// Owned by the plugin; lives on the control thread.
///
/// A server that has rejected or ended a subscription does not restore it when the user gains the permission. The node
/// therefore keeps resubscribing while it receives no notices, not even its own.
///
/// *Lookups*, which are an operator's queries to all nodes and their responses, use a second subject. A missing
/// permission for it causes no warning, because the lookup itself reports the failure.
class Notices {
 public:
  Notices(Host& host, const std::string& stream);
  ~Notices() { warnings_.clear(); }
  Notices(const Notices&) = delete;
  Notices& operator=(const Notices&) = delete;

  /// Sends and receives via `connection` from now on. Null suspends both.
  void use(std::shared_ptr<Connection> connection);
  /// Returns true if the server's permission error `text` concerns notices or lookups. For notices, it also warns.
  bool forbidden(std::string_view text);

 private:
  void listen();
  void listenToLookups();
  void send(const std::string& text);
  void forgetRefusals();

  Host& host_;
  const std::string subject_;
  const std::string lookup_subject_;
  std::shared_ptr<Connection> connection_;
  Clock::time_point heard_{};                          ///< time of the last received notice or subscription
  std::map<std::string, Clock::time_point> refusals_;  ///< permission errors, and when each last occurred
  StandingWarnings warnings_;
  Registration arriving_;
  Registration sending_;
  Registration lookups_arriving_;
  Registration lookups_sending_;
};

}  // namespace sse::nats
