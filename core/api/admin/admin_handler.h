#pragma once

#include "api/admin/audit_log.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/publish/publisher.h"
#include "api/request.h"

namespace sse::api {

/// The routes that change the cluster: they close the streams of a client, or delete a channel. Each is an entry of the
/// journal, so that it reaches every node once and in order. Owned by the loop's Api, lives on its loop.
class AdminHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    Publisher& publisher;
    AuditLog audit;
  };
  explicit AdminHandler(const Parts& parts) : parts_(parts) {}

  void closeClient(const Request& request) { authorize(request, EventKind::CloseClient); }      ///< [loop]
  void deleteChannel(const Request& request) { authorize(request, EventKind::DeleteChannel); }  ///< [loop]

 private:
  void authorize(const Request& request, EventKind kind);
  void append(const Request& request, EventKind kind, const Decision& caller) const;

  const Parts parts_;
};

}  // namespace sse::api
