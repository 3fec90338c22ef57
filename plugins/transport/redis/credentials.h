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
#include "transport/redis/server_url.h"

namespace sse::redis {

/// The user, password and TLS files for connections to Redis servers and sentinels. The files are reread for each new
/// connection. A default-constructed object has no credentials and no TLS. Owned by the plugin's RedisConfig. [control]
class Credentials {
 public:
  struct Login {
    std::string user;      ///< empty for the default user
    std::string password;  ///< empty if there is none
  };

  /// Reads the credentials from the settings. A Code::InvalidArgument error names the invalid option.
  static Result<std::unique_ptr<Credentials>> create(const Settings& settings, Host& host);

  /// The value of `redis.url`, if it is set. Only its user and password can change.
  [[nodiscard]] const std::optional<ServerUrl>& url() const { return url_; }

  [[nodiscard]] bool hasPassword() const { return !loginWith(url_).password.empty(); }
  /// Rereads the password file and the URL file. Must not be called before Plugin::start.
  Login login();

  [[nodiscard]] bool usesTls() const { return tls_ != nullptr; }
  /// Rereads the certificate files. Null for plain TCP. Must not be called before Plugin::start.
  std::shared_ptr<const TlsClient> tls();

 private:
  Result<void> loadUrl(const Settings& settings, Host& host);
  /// Replaces `url_`, unless `text` is invalid, contradicts another option or names another server.
  Result<void> acceptUrl(const std::string& text);
  /// Combines the credentials in `url` with `redis.user` and `redis.password`.
  [[nodiscard]] Login loginWith(const std::optional<ServerUrl>& url) const;

  std::optional<ServerUrl> url_;
  std::optional<credentials::Credential> url_text_;
  std::string user_;
  std::optional<credentials::Credential> password_;
  std::unique_ptr<credentials::TlsFiles> tls_;  ///< null for plain TCP
};

}  // namespace sse::redis
