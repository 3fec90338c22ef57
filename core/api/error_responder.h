#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "access/cors.h"
#include "api/publish/publisher.h"
#include "api/refusals.h"
#include "api/request.h"
#include "net/address.h"

namespace sse::api {

/// Returns a random Retry-After value of 1 to 3 seconds, so that clients do not all retry at the same time. [any]
[[nodiscard]] std::string retryAfter();

/// Sends error responses. It first flushes the publishes buffered in this loop iteration, because responses must be
/// sent in request order. Owned by an event loop's Api, and used only on that loop.
class ErrorResponder {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Publisher& publisher;
    Refusals& refusals;
    Logger& log;
    const access::Cors& cors;
    const net::Networks& trusted_proxies;
    const Loop& loop;
  };
  explicit ErrorResponder(const Parts& parts) : parts_(parts) {}

  /// The user whose request is being handled. It does not own its strings.
  struct User {
    const server::Exchange* connection = nullptr;
    std::string_view identity;
    std::string_view client;
  };
  /// Attributes rejections of the request to `identity` while it is in scope. Create it on the loop thread's stack.
  class ForUser {
   public:
    ForUser(ErrorResponder& errors, const Request& request, std::string_view identity)
        : user_(errors.user_), before_(std::exchange(user_, {&request.connection, identity, request.client})) {}
    ~ForUser() { user_ = before_; }
    ForUser(const ForUser&) = delete;
    ForUser& operator=(const ForUser&) = delete;

   private:
    User& user_;
    const User before_;
  };

  /// Responds with a problem document, which is an error in the format `application/problem+json`. [loop]
  void problem(const Request& request, const http::ProblemCode& code, std::string_view detail,
               std::span<const http::Header> headers = {}) const;
  /// Responds with a 429 or 503 problem document that asks the client to retry after `seconds`. [loop]
  void retryLater(const Request& request, int status, std::string_view detail,
                  std::string_view seconds = retryAfter()) const;
  /// Rejects a request from a page of a foreign site, because the browser may have attached the visitor's credentials
  /// automatically. Returns true if it has sent the rejection. [loop]
  bool forbidForeign(const Request& request) const;
  /// Logs the response if CORS will make the browser hide it from the requesting page. [loop]
  void logHidden(const server::Exchange& connection, const http::Head& head, int status) const;
  /// Logs that all or part of a request has no effect, although the request was not rejected. Does nothing if `reason`
  /// is empty. [loop]
  void log(const Request& request, int status, std::string_view reason) const {
    if (!reason.empty()) note(request.connection, &request.head, status, reason);
  }
  /// Records a response that rejects its request, for the log and for /status. [loop]
  void note(const server::Exchange& connection, int status, std::string_view type, std::string_view body) const;

 private:
  void note(const server::Exchange& connection, const http::Head* head, int status, std::string_view reason) const;

  const Parts parts_;
  User user_;
};

}  // namespace sse::api
