#pragma once

#include <vector>

#include "api/admin/audit_log.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/publish/publisher.h"
#include "api/request.h"
#include "api/waiting_requests.h"

namespace sse::api {

/// Handles requests to close a client's streams or to delete a channel. Each action becomes a journal entry, so that it
/// reaches every node once and in order. Owned by an event loop's Api, and used only on that loop.
class AdminHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    Publisher& publisher;
    AuditLog audit;
    WaitingRequests& waiting;
    const std::vector<LoopHandle>& loops;
    Loop& loop;
  };
  explicit AdminHandler(const Parts& parts) : parts_(parts) {}

  void closeClient(const Request& request) { authorize(request, EventKind::CloseClient); }      ///< [loop]
  void deleteChannel(const Request& request) { authorize(request, EventKind::DeleteChannel); }  ///< [loop]

 private:
  void authorize(const Request& request, EventKind kind);
  /// A deletion removes the channel's history, from which queued deliveries still have to read. A backend that has
  /// published a last event expects its subscribers to receive it, so the deletion waits for them.
  void deleteAfterDeliveries(const Request& request, const Decision& caller);
  void append(const Request& request, EventKind kind, const Decision& caller) const;

  const Parts parts_;
};

}  // namespace sse::api
