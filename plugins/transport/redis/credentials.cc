#include "transport/redis/credentials.h"

#include <utility>

namespace sse::redis {

Result<std::unique_ptr<Credentials>> Credentials::create(const Settings& settings, Host& host) {
  auto created = std::make_unique<Credentials>();
  created->user_ = settings.string("redis.user");
  if (settings.has("redis.password")) created->password_.emplace(host, settings, "redis.password");
  if (const auto loaded = created->loadUrl(settings, host); !loaded) return loaded.error();
  if (!created->user_.empty() && !created->hasPassword()) {
    return invalid("redis.password: expected the password of redis.user, got none");
  }
  const auto& url = created->url_;
  if (settings.boolean("redis.tls") || (url && url->tls)) {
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
    if (settings.has(key)) return invalid(std::string(key) + ": requires redis.tls or a rediss:// URL");
  }
  return created;
}

Result<void> Credentials::loadUrl(const Settings& settings, Host& host) {
  if (!settings.has("redis.url")) return {};
  const auto accepted = acceptUrl(settings.string("redis.url"));
  if (!accepted) return invalid("redis.url: " + accepted.error().text);
  url_text_.emplace(host, settings, "redis.url", [this](const std::string& text) { return acceptUrl(text); });
  return {};
}

Result<void> Credentials::acceptUrl(const std::string& text) {
  auto url = ServerUrl::parse(text);
  if (!url) return url.error();
  if (url_ && (url->host != url_->host || url->port != url_->port || url->tls != url_->tls ||
               url->database != url_->database)) {
    return invalid("the scheme, host, port or database has changed; restart the node to use the new URL");
  }
  if (password_ && !url->password.value_or("").empty()) {
    return invalid("the URL has a password, and redis.password is also set; remove one of them");
  }
  if (!user_.empty() && loginWith(*url).user != user_) {
    return invalid("the URL and redis.user name different users; remove one of them");
  }
  url_ = std::move(*url);
  return {};
}

Credentials::Login Credentials::loginWith(const std::optional<ServerUrl>& url) const {
  if (!url) return {user_, password_ ? password_->value() : ""};
  const auto& user = url->user.empty() ? user_ : url->user;
  if (password_) return {user, password_->value()};
  if (url->password) return {user, *url->password};
  // As in redis-cli, a single word before the @ is the password.
  return {user_, url->user};
}

Credentials::Login Credentials::login() {
  if (password_) password_->reread();
  if (url_text_) url_text_->reread();
  return loginWith(url_);
}

std::shared_ptr<const TlsClient> Credentials::tls() {
  if (!tls_) return nullptr;
  tls_->reread();
  return tls_->client();
}

}  // namespace sse::redis
