#pragma once

#include <functional>

#include "api/admin/audit_log.h"
#include "api/admin/page_maker.h"
#include "api/authorizer.h"

namespace sse::api {

class Lookups;

/// The routes by which operators find out why a user gets no events. Both need `admin` on all channels, as their
/// answers may name any channel. Owned by the loop's Api, lives on its loop.
class UsersHandler {
 public:
  /// Its dependencies, which outlive it.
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
  /// Calls `next` if the caller is an operator. On admin.port, every caller is an anonymous one.
  void authorize(const Request& request, std::function<void(const Request&, const Decision&)> next) const;
  void checkToken(const Request& request, const Decision& caller) const;

  const Parts parts_;
};

}  // namespace sse::api
