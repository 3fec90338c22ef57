#include "transport/postgres/url_change.h"

#include <utility>

#include "transport/postgres/config.h"

namespace sse::postgres::transport {
namespace {

constexpr const char* kCredentialRejected = "credential-rejected";
constexpr Duration kLoginRetryInterval{5'000};

}  // namespace

UrlChange::UrlChange(Host& host, UrlOption& url, Session& session, std::function<void()> moved)
    : host_(host),
      url_(url),
      session_(session),
      moved_(std::move(moved)),
      trial_(host, Connection::kTimeout, {[this](const SqlError& error) { onRejected(error); }}) {}

void UrlChange::check() {
  if (!session_.isOpen()) return;
  const auto url = url_.read();
  const auto& current = session_.feed().url();
  if (url.text() == current.text() && url.schema() == current.schema()) return cancel();
  if (is_trying_) cancel();
  is_trying_ = true;
  retry_.cancel();
  trial_.open(url, [this] {
    trial_.send({trial_.call("require_usable", {Parameter::bigint(kFormat)}), [this](const Rows&) { onAccepted(); },
                 [this](const SqlError& error) { onRejected(error); }});
  });
}

void UrlChange::cancel() {
  is_trying_ = false;
  trial_.close();
  retry_.cancel();
  problem_.clear();
  warnings_.clear();
}

void UrlChange::onAccepted() {
  cancel();
  host_.log().write(Level::Info, "credential-accepted", "PostgreSQL has accepted the reloaded postgres.url");
  session_.moveTo(trial_);
  moved_();
}

void UrlChange::onRejected(const SqlError& error) {
  if (!std::exchange(is_trying_, false)) return;
  trial_.close();
  retry_ = host_.loop().after(kLoginRetryInterval, [this] { check(); });
  if (std::exchange(problem_, error.message) == error.message) return;
  const auto text = "the new postgres.url does not work, so the node depends on its existing connections: " + problem_;
  host_.log().write(Level::Warning, kCredentialRejected, text);
  warnings_.tell(host_, {.id = kCredentialRejected, .text = text, .about = "postgres"});
}

}  // namespace sse::postgres::transport
