#pragma once

#include <optional>

#include "api/admin/audit_log.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/export/scans.h"
#include "api/request.h"
#include "api/waiting_requests.h"

namespace sse::api {

/// Handles the export routes, which read all stored data and return one page of results per request. Every request is
/// authorized, so a pagination cursor grants no access by itself. Owned by an event loop's Api, and used only on that
/// loop.
class ExportHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    Scans* const& scans;  ///< set before the first request
    Loop& loop;
    AuditLog audit;
  };
  explicit ExportHandler(const Parts& parts) : parts_(parts) {}

  /// `GET /export`. Requires the `admin` and `subscribe` permissions on all channels, because the export includes
  /// restricted events, which only authorized subscribers may read. [loop]
  void exportAll(const Request& request) const;
  /// `GET /export/channels`. It reveals only names, and requires `admin` on all channels that can match. [loop]
  void listChannels(const Request& request) const;

 private:
  void readPage(const Request& request, const Decision& caller, std::optional<ChannelPattern> pattern) const;
  void respond(const Request& request, const Result<Scans::Page>& page) const;

  const Parts parts_;
};

}  // namespace sse::api
