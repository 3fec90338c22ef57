#include "sse/http_client/client.h"

#include <utility>

#include "sse/http_client/message.h"

namespace sse::http_client {

void Client::send(const HttpRequest& request, Done done) {
  const auto started = start(request, done);
  if (started.ok()) return;
  host_.loop().post([alive = std::weak_ptr<bool>(alive_), why = started.error(), done = std::move(done)] {
    if (!alive.expired()) done(why);
  });
}

/// Moves from `done` only on success.
Result<void> Client::start(const HttpRequest& request, Done& done) {
  const auto url = urlOf(request.url);
  if (!url.ok()) return url.error();
  if (!url->user.empty())
    return invalid("expected a URL without a user name or password; use an Authorization header instead");
  if (url->tls && !terms_.settings.tls) {
    return Error{Code::Unsupported,
                 "an https URL requires TLS settings; pass the result of Host::tlsClient to the HTTP client"};
  }
  auto message = messageOf(request, *url);
  if (!message.ok()) return message.error();
  auto& pool = poolOf(*url);
  if (pool.full()) {
    terms_.requests_refused.add();
    return Error{Code::LimitReached,
                 "expected at most " + std::to_string(terms_.settings.waiting) + " waiting requests, got one more"};
  }
  pool.send(std::move(*message), request.timeout, std::move(done));
  return {};
}

/// Returns the server's pool. Creating a pool also removes the unused ones, so that they do not accumulate.
Pool& Client::poolOf(const Url& url) {
  const auto place = (url.tls ? "https://" : "http://") + url.authority();
  if (const auto known = pools_.find(place); known != pools_.end()) return *known->second;
  std::erase_if(pools_, [](const auto& each) { return each.second->unused(); });
  Server server{url.host, url.port, url.tls ? terms_.settings.tls : nullptr};
  return *(pools_[place] = std::make_unique<Pool>(host_, std::move(server), terms_));
}

}  // namespace sse::http_client
