#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "api/publish/publisher.h"
#include "api/request.h"
#include "server/http_server.h"
#include "sse/loop.h"

namespace sse::api {

/// Requests that cannot be answered in the turn in which they came, because an auth plugin, the peers, another loop or
/// a worker is asked first. Each is kept with what its handler needs to go on. Owned by the loop's Api, lives on its
/// loop.
class WaitingRequests {
 public:
  /// Names a request that waits. Later ones have larger tickets.
  using Ticket = std::uint64_t;

  /// `publisher`: answers leave in the order of requests, so what it has collected is answered before a request waits.
  explicit WaitingRequests(Publisher& publisher) : publisher_(publisher) {}
  /// Before the first request. [loop]
  void attach(server::HttpServer& server) { server_ = &server; }

  /// A new ticket, for a request that may have to wait. [loop]
  [[nodiscard]] Ticket ticket() { return ++newest_; }

  /// Keeps the request until `goOn`. Its connection is not read further. [loop]
  void keep(Ticket ticket, const Request& request) {
    publisher_.flush();
    request.connection.hold();
    waiting_.try_emplace(ticket, request);
  }

  /// The same with a new ticket. [loop]
  Ticket keep(const Request& request) {
    const auto fresh = ticket();
    keep(fresh, request);
    return fresh;
  }

  /// Calls `handle` with the request, which may be kept once more. Does nothing if its client has gone. [loop]
  void goOn(Ticket ticket, const std::function<void(const Request&)>& handle) {
    const auto kept = waiting_.extract(ticket);
    if (kept.empty()) return;
    const KeptRequest& request = kept.mapped();
    on_hang_up_.erase(request.connection());
    server::Exchange* connection = server_->find(request.connection());
    if (connection == nullptr) return;
    server::HttpServer::reopen(*connection);
    request.handOver(*connection, handle);
    publisher_.flush();
    if (!connection->held()) server_->answered(*connection);
  }

  /// Like `goOn`, but after `delay`. [loop]
  void goOnAfter(Loop& loop, Duration delay, Ticket ticket, std::function<void(const Request&)> handle) {
    timers_[ticket] = loop.after(delay, [this, ticket, handle = std::move(handle)] {
      goOn(ticket, handle);
      timers_.erase(ticket);
    });
  }

  /// Whether nobody would read the answer to a request that waits, as far as can be told. [loop]
  [[nodiscard]] bool hasGone(Ticket ticket) const {
    const auto kept = waiting_.find(ticket);
    return kept == waiting_.end() || server_->find(kept->second.connection()) == nullptr;
  }
  /// Calls `call` if the client of a request that waits hangs up before `goOn`. [loop]
  void whenHungUp(const Request& request, std::function<void()> call) {
    if (request.connection.hungUp()) return call();
    on_hang_up_[request.connection.id()] = std::move(call);
  }
  /// As server::Handler::onHangUp. [loop]
  void onHangUp(const server::ConnectionId& id) {
    if (const auto waiting = on_hang_up_.extract(id)) waiting.mapped()();
  }

  /// The ticket given last. [loop]
  [[nodiscard]] Ticket newest() const { return newest_; }
  /// The ticket of the request that waits longest; the next one if none waits. [loop]
  [[nodiscard]] Ticket oldest() const { return waiting_.empty() ? newest_ + 1 : waiting_.begin()->first; }

 private:
  Publisher& publisher_;
  server::HttpServer* server_ = nullptr;
  Ticket newest_ = 0;
  std::map<Ticket, KeptRequest> waiting_;
  std::map<server::ConnectionId, std::function<void()>> on_hang_up_;
  std::map<Ticket, Registration> timers_;
};

}  // namespace sse::api
