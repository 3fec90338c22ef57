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
    auto files = credentials::TlsFiles::load(host, {.options = "redis",
                                                    .ca_file = settings.string("redis.ca_file"),
                                                    .client_certificate = settings.string("redis.client_certificate"),
                                                    .client_key = settings.string("redis.client_key"),
                                                    .protocol = ""});
    if (!files) return files.error();
    created->tls_ = std::move(*files);
    return created;
  }
  for (const char* key : {"redis.ca_file", "redis.client_certificate", "redis.client_key"}) {
    if (settings.has(key)) return invalid(std::string(key) + ": requires redis.tls");
  }
  return created;
}

std::string Credentials::password() { return password_ ? password_->reread() : std::string(); }

std::shared_ptr<const TlsClient> Credentials::tls() {
  if (!tls_) return nullptr;
  tls_->reread();
  return tls_->client();
}

}  // namespace sse::redis
