#pragma once

#include <functional>

#include "api/admin/audit_log.h"
#include "api/admin/page_maker.h"
#include "api/authorizer.h"

namespace sse::api {

class Lookups;

/// Handles the routes that help operators find out why a user receives no events. Both require the `admin` permission
/// on all channels, because their responses may name any channel. Owned by an event loop's Api, and used only on that
/// loop.
class UsersHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Authorizer& authorizer;
    PageMaker& pages;
    Lookups* const& lookups;  ///< set before the first request
    AuditLog audit;
  };
  explicit UsersHandler(const Parts& parts) : parts_(parts) {}

  void lookUp(const Request& request) const;    ///< `GET /users/{user}` [loop]
  void tryToken(const Request& request) const;  ///< `GET /auth/try` [loop]

 private:
  /// Calls `next` if the caller is an operator. On admin.port, every caller counts as an anonymous operator.
  void authorize(const Request& request, std::function<void(const Request&, const Decision&)> next) const;
  void checkToken(const Request& request, const Decision& caller) const;

  const Parts parts_;
};

}  // namespace sse::api
