#pragma once

#include <memory>
#include <optional>
#include <string>

#include "shared/credentials/credential.h"
#include "shared/credentials/rereader.h"
#include "sse/config.h"
#include "sse/host.h"
#include "sse/result.h"
#include "sse/tls.h"

namespace sse::redis {

/// The user, password and TLS files for connections to Redis servers and sentinels. The files are reread for each new
/// connection. A default-constructed object has no credentials and no TLS. Owned by the plugin's Terms. [control]
class Credentials {
 public:
  /// Code::InvalidArgument names the option.
  static Result<std::unique_ptr<Credentials>> create(const Settings& settings, Host& host);

  /// Empty for the default user.
  [[nodiscard]] const std::string& user() const { return user_; }
  [[nodiscard]] bool hasPassword() const { return password_.has_value(); }
  /// Rereads the password file. Empty if there is no password. [started]
  std::string password();

  [[nodiscard]] bool usesTls() const { return tls_ != nullptr; }
  /// Rereads the certificate files. Null for plain TCP. [started]
  std::shared_ptr<const TlsClient> tls();

 private:
  Result<void> enableTls(const Settings& settings, Host& host);
  Result<void> readTls(Host& host);

  std::string user_;
  std::optional<credentials::Credential> password_;
  TlsClientSettings tls_settings_;
  std::string tls_files_;  ///< their content when they were last loaded, successfully or not
  Result<void> tls_outcome_;
  std::shared_ptr<const TlsClient> tls_;
  std::optional<credentials::Rereader> tls_rereader_;
};

}  // namespace sse::redis
