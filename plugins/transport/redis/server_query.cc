#include "transport/redis/server_query.h"

#include <string_view>
#include <utility>

namespace sse::redis {

ServerQuery::ServerQuery(Host& host, const RedisConfig& config, Request request, Done done)
    : host_(host), config_(config), request_(std::move(request)), done_(std::move(done)) {
  lookUpName(host_, config_.names, request_.endpoint.host, [this, alive = alive_.watch()](const auto& addresses) {
    if (alive.expired()) return;
    if (!addresses) return finish(addresses.error());
    for (const auto& address : *addresses) {
      for (const auto& name : request_.tls_names) untried_.push_back({request_.endpoint, address, name});
    }
    tryNextPlace();
  });
}

void ServerQuery::tryNextPlace() {
  if (untried_.empty()) return finish(Error{error_.code, request_.endpoint.text() + ": " + error_.text});
  response_ = {.place = std::move(untried_.front()), .info = {}, .replies = {}};
  untried_.pop_front();
  const auto& place = response_.place;
  connection_ =
      std::make_unique<Connection>(host_, Endpoint{place.tls_name, place.endpoint.port}, place.address,
                                   config_.credentials->tls(), [this](const Error& error) { onBroken(error); });
  restartTimeout();
  connection_->open();
  logIn(*connection_, config_, [this](const ServerInfo& info) {
    response_.info = info;
    sendNextCommand();
  });
}

void ServerQuery::restartTimeout() {
  timer_ = host_.loop().after(request_.timeout, [this] { connection_->fail({Code::Timeout, "no response in time"}); });
}

void ServerQuery::sendNextCommand() {
  const auto command = request_.next_command ? request_.next_command(response_) : Command();
  if (command.empty()) return finish(response_);
  restartTimeout();
  const std::vector<std::string_view> words(command.begin(), command.end());
  connection_->send(words, [this](const Result<Reply>& reply) {
    if (!connection_->isOpen()) return;
    response_.replies.push_back(reply);
    sendNextCommand();
  });
}

void ServerQuery::onBroken(const Error& error) {
  if (is_finished_) return;
  if (error_.text.empty()) error_ = error;
  // Retry this address with another TLS name only if its certificate may have been rejected.
  if (error.code != Code::Unauthenticated) {
    std::erase_if(untried_, [this](const Place& place) { return place.address == response_.place.address; });
  }
  timer_ = host_.loop().after(Duration(0), [this] { tryNextPlace(); });
}

/// Defers the callback, which may destroy this object, because the connection or the constructor may be on the stack.
void ServerQuery::finish(Result<Response> result) {
  is_finished_ = true;
  timer_.cancel();
  host_.loop().post([this, result = std::move(result), alive = alive_.watch()] {
    if (alive.expired()) return;
    connection_.reset();
    std::exchange(done_, nullptr)(result);
  });
}

}  // namespace sse::redis
