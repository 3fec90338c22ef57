#include "transport/redis/credentials.h"

#include <utility>

namespace sse::redis {

Result<std::unique_ptr<Credentials>> Credentials::create(const Settings& settings, Host& host) {
  auto created = std::make_unique<Credentials>();
  created->user_ = settings.string("redis.user");
  if (settings.has("redis.password")) {
    created->password_.emplace(host, settings, "redis.password");
  } else if (!created->user_.empty()) {
    return invalid("redis.password: expected the password of redis.user, got none");
  }
  if (settings.boolean("redis.tls")) {
    if (const auto enabled = created->enableTls(settings, host); !enabled) return enabled.error();
    return created;
  }
  for (const char* key : {"redis.ca_file", "redis.client_certificate", "redis.client_key"}) {
    if (settings.has(key)) return invalid(std::string(key) + ": requires redis.tls");
  }
  return created;
}

std::string Credentials::password() { return password_ ? password_->reread() : std::string(); }

std::shared_ptr<const TlsClient> Credentials::tls() {
  if (tls_rereader_) tls_rereader_->reread();
  return tls_;
}

Result<void> Credentials::enableTls(const Settings& settings, Host& host) {
  tls_settings_ = {.options = "redis",
                   .ca_file = settings.string("redis.ca_file"),
                   .client_certificate = settings.string("redis.client_certificate"),
                   .client_key = settings.string("redis.client_key"),
                   .protocol = ""};
  tls_rereader_.emplace(host, "redis.tls", [this, &host] { return readTls(host); });
  return readTls(host);
}

/// Loading a trust store is slow, and the node reconnects four times a second during an outage. So the files are only
/// loaded if their content has changed.
Result<void> Credentials::readTls(Host& host) {
  std::string files;
  for (const auto* path : {&tls_settings_.ca_file, &tls_settings_.client_certificate, &tls_settings_.client_key}) {
    const auto content = credentials::readRegularFile(*path);
    files.append(content ? *content : content.error().text).push_back('\0');
  }
  if (files == tls_files_) return tls_outcome_;
  tls_files_ = std::move(files);
  auto client = host.tlsClient(tls_settings_);
  tls_outcome_ = client ? Result<void>() : client.error();
  if (client) tls_ = std::move(*client);
  return tls_outcome_;
}

}  // namespace sse::redis
