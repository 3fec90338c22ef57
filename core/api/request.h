#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/routes.h"
#include "http/head.h"
#include "memory/buffer_budget.h"
#include "server/exchange.h"

namespace sse::api {

/// A routed request, as passed to handlers. It is valid only during the call; use KeptRequest to keep it longer.
struct Request {
  server::Exchange& connection;
  const http::Head& head;
  std::string_view body;
  Verb verb;
  std::string_view channel;  ///< decoded from the path; empty if the route has no channel
  std::string_view client;   ///< decoded from the path; empty if the route has no client ID
};

/// A copy of a request that owns its strings, kept while the request waits. It is immutable and cannot be moved.
class KeptRequest {
 public:
  /// The copy of the body is charged to `buffers`.
  KeptRequest(const Request& request, memory::BufferBudget& buffers);
  KeptRequest(const KeptRequest&) = delete;
  KeptRequest& operator=(const KeptRequest&) = delete;

  /// Identifies the request's connection, which may have closed in the meantime. [any]
  [[nodiscard]] const server::ConnectionId& connection() const { return connection_; }
  /// Rebuilds the original request on `connection` and passes it to `handle`. [loop]
  void handOver(server::Exchange& connection, const std::function<void(const Request&)>& handle) const;

 private:
  /// Appends `part` to `text_` and returns a view of the copy.
  std::string_view own(std::string_view part);

  const server::ConnectionId connection_;
  const Verb verb_;
  const memory::Charge charge_;
  std::string text_;  ///< all strings of the request, concatenated; the views below point into it
  http::HeadFields head_;
  std::vector<http::Header> headers_;
  std::string_view body_;
  std::string_view channel_;
  std::string_view client_;
};

}  // namespace sse::api
