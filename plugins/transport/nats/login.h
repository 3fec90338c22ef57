#pragma once

#include <memory>
#include <string>
#include <vector>

#include "shared/credentials/credential.h"
#include "shared/credentials/tls_files.h"
#include "shared/lifetime.h"
#include "sse/config.h"
#include "sse/host.h"
#include "sse/result.h"
#include "sse/standing_warnings.h"
#include "transport/nats/connection.h"

namespace sse::nats {

/// Provides the servers and credentials for each new connection, and follows their rotation.
///
/// A NATS server disconnects a client as soon as its credentials are withdrawn, which fails the publishes in flight. So
/// when a reload brings new credentials, they are tested on a separate connection, and if they work, the plugin
/// reconnects with them at a moment of its choice. Until then, the existing connection stays in use.
///
/// Owned by the plugin, which destroys it when it stops. [control]
class Login {
 public:
  /// Checks the settings and the files that they name. Opens no connection. [control]
  static Result<std::unique_ptr<Login>> create(Host& host, const Settings& settings);
  Login(Host& host, Access access);
  ~Login();
  Login(const Login&) = delete;
  Login& operator=(const Login&) = delete;

  /// Rereads the credential files, and returns what the plugin's next connection must use. [control] [started]
  Access forNewConnection();
  /// Call it when the connection that uses the result of `forNewConnection` has opened. [control] [started]
  void onConnected();
  /// Prefers other servers to the one with this ID for the next connections. [control]
  void avoid(const std::string& server);
  /// Returns the servers' URLs without any tokens, so that they can be logged. [control]
  [[nodiscard]] std::vector<std::string> servers() const;

  /// Loads the credentials in `settings`, and tests them if they have changed. The servers stay the same. [control]
  /// [started]
  Result<void> reload(const Settings& settings);
  /// True from when the server has accepted new credentials until the next call of `forNewConnection`. [control]
  [[nodiscard]] bool needsReconnect() const { return needs_reconnect_; }

 private:
  struct Secrets {
    Secrets(Host& host, const Settings& settings);
    credentials::Credential password;
    credentials::Credential token;
    credentials::Credential creds;
  };

  Result<void> configure(const Settings& settings);
  Access reread();
  void test();
  void onTested(const std::string& identity, const Result<void>& outcome);
  void cancelTest();

  Host& host_;
  /// The connection settings without secrets and file contents. `tls` is true only if a server URL starts with tls://.
  Access access_;
  std::unique_ptr<credentials::TlsFiles> tls_;  ///< null for plain TCP
  std::unique_ptr<Secrets> secrets_;
  std::string in_use_;    ///< identifies the credentials of the plugin's connection
  std::string accepted_;  ///< identifies the credentials that a server accepted last
  bool needs_reconnect_ = false;
  bool has_warned_ = false;          ///< the failure of the new credentials has been logged
  std::optional<Lifetime> testing_;  ///< exists from the first test of new credentials until they are in use
  Registration retry_;
  StandingWarnings warnings_;
};

}  // namespace sse::nats
