#pragma once

#include <optional>

#include "api/admin/audit_log.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/export/scans.h"
#include "api/request.h"
#include "api/waiting_requests.h"

namespace sse::api {

/// The routes that read all of storage, one page per request. Each request is authorized, so a cursor grants nothing by
/// itself. Owned by the loop's Api, lives on its loop.
class ExportHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    Scans* const& scans;  ///< set before the first request
    Loop& loop;
    AuditLog audit;
  };
  explicit ExportHandler(const Parts& parts) : parts_(parts) {}

  /// `GET /export`. It includes restricted events, so it requires `admin` and `subscribe` on all channels. [loop]
  void exportAll(const Request& request) const;
  /// `GET /export/channels`. It reveals only names, and requires `admin` on all channels that can match. [loop]
  void listChannels(const Request& request) const;

 private:
  void readPage(const Request& request, const Decision& caller, std::optional<ChannelPattern> pattern) const;
  void respond(const Request& request, const Result<Scans::Page>& page) const;

  const Parts parts_;
};

}  // namespace sse::api
