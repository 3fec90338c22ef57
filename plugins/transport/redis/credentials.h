#pragma once

#include <memory>
#include <optional>
#include <string>

#include "shared/credentials/credential.h"
#include "shared/credentials/tls_files.h"
#include "sse/config.h"
#include "sse/host.h"
#include "sse/result.h"
#include "sse/tls.h"

namespace sse::redis {

/// The user, password and TLS files for connections to Redis servers and sentinels. The files are reread for each new
/// connection. A default-constructed object has no credentials and no TLS. Owned by the plugin's RedisConfig. [control]
class Credentials {
 public:
  /// Reads the credentials from the settings. A Code::InvalidArgument error names the invalid option.
  static Result<std::unique_ptr<Credentials>> create(const Settings& settings, Host& host);

  /// Empty for the default user.
  [[nodiscard]] const std::string& user() const { return user_; }
  [[nodiscard]] bool hasPassword() const { return password_.has_value(); }
  /// Rereads the password file. Empty if there is no password. Must not be called before Plugin::start.
  std::string password();

  [[nodiscard]] bool usesTls() const { return tls_ != nullptr; }
  /// Rereads the certificate files. Null for plain TCP. Must not be called before Plugin::start.
  std::shared_ptr<const TlsClient> tls();

 private:
  std::string user_;
  std::optional<credentials::Credential> password_;
  std::unique_ptr<credentials::TlsFiles> tls_;  ///< null for plain TCP
};

}  // namespace sse::redis
