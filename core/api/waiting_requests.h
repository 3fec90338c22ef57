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

/// Holds requests that are suspended while they wait for an auth plugin, the peers, another loop or a worker. Each
/// request is copied, so that its handler can continue in a later loop iteration. Owned by an event loop's Api, and
/// used only on that loop.
class WaitingRequests {
 public:
  /// Identifies a waiting request. Later requests have larger tickets.
  using Ticket = std::uint64_t;

  /// `publisher` is flushed before a request is suspended, because responses must be sent in request order.
  WaitingRequests(Publisher& publisher, memory::BufferBudget& buffers) : publisher_(publisher), buffers_(buffers) {}
  /// Must be called before the first request. [loop]
  void attach(server::HttpServer& server) { server_ = &server; }

  /// A new ticket, for a request that may have to wait. [loop]
  [[nodiscard]] Ticket ticket() { return ++newest_; }

  /// Suspends the request until `goOn`. Its connection is not read in the meantime. [loop]
  void keep(Ticket ticket, const Request& request) {
    publisher_.flush();
    request.connection.hold();
    waiting_.try_emplace(ticket, request, buffers_);
  }

  /// Suspends the request under a new ticket, and returns that ticket. [loop]
  Ticket keep(const Request& request) {
    const auto fresh = ticket();
    keep(fresh, request);
    return fresh;
  }

  /// Resumes the request by calling `handle`, which may suspend it again. Skips the call if the client has
  /// disconnected. [loop]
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

  /// Returns true if the request is no longer waiting, or its connection is known to have closed. [loop]
  [[nodiscard]] bool hasGone(Ticket ticket) const {
    const auto kept = waiting_.find(ticket);
    return kept == waiting_.end() || server_->find(kept->second.connection()) == nullptr;
  }
  /// Calls `call` if the client of a waiting request disconnects before `goOn`. [loop]
  void whenHungUp(const Request& request, std::function<void()> call) {
    if (request.connection.hungUp()) return call();
    on_hang_up_[request.connection.id()] = std::move(call);
  }
  /// Runs the `whenHungUp` callback of a connection whose client has disconnected. Repeated calls do nothing. [loop]
  void onHangUp(const server::ConnectionId& id) {
    if (const auto waiting = on_hang_up_.extract(id)) waiting.mapped()();
  }

  [[nodiscard]] memory::BufferBudget& buffers() const { return buffers_; }
  /// Returns the most recently issued ticket. [loop]
  [[nodiscard]] Ticket newest() const { return newest_; }
  /// Returns the ticket of the oldest waiting request, or the next ticket to be issued if none is waiting. [loop]
  [[nodiscard]] Ticket oldest() const { return waiting_.empty() ? newest_ + 1 : waiting_.begin()->first; }

 private:
  Publisher& publisher_;
  memory::BufferBudget& buffers_;
  server::HttpServer* server_ = nullptr;
  Ticket newest_ = 0;
  std::map<Ticket, KeptRequest> waiting_;
  std::map<server::ConnectionId, std::function<void()>> on_hang_up_;
  std::map<Ticket, Registration> timers_;
};

}  // namespace sse::api
