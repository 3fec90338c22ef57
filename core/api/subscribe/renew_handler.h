#pragma once

#include <optional>
#include <vector>

#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/request.h"
#include "api/waiting_requests.h"
#include "channel/client_id.h"

namespace sse::api {

/// Handles `POST /auth/renew`, which replaces the credentials of an open stream. The new credentials must have the same
/// identity, and permission on all of the stream's channels. The stream may be on any loop, so the handler posts its
/// work to that loop. Owned by an event loop's Api, and used only on that loop.
class RenewHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    const NodeInfo& info;
    const std::vector<LoopHandle>& loops;  ///< populated before the first request
    net::EventLoop& loop;
    Counter& oversized;
  };
  explicit RenewHandler(const Parts& parts) : parts_(parts) {}

  /// Responds once the stream's loop has reported the result. [loop]
  void renew(const Request& request);

 private:
  void authorize(const Request& request, const channel::StreamPlace& place,
                 const std::optional<stream::StreamFacts>& stream);
  void renewStream(const Request& request, const channel::StreamPlace& place, const Decision& decision);
  void refuseGone(const Request& request);

  const Parts parts_;
};

}  // namespace sse::api
