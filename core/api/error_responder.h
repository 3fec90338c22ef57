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

/// Seconds that a client should wait before it tries again: 1 to 3, so that clients do not come back together. [any]
[[nodiscard]] std::string retryAfter();

/// Answers requests with an error. Publishes of the same turn that were only collected are answered first, as responses
/// leave in the order of requests. Owned by the loop's Api, lives on its loop.
class ErrorResponder {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    Publisher& publisher;
    Refusals& refusals;
    Logger& log;
    const access::Cors& cors;
    const net::Networks& trusted_proxies;
    const Loop& loop;
  };
  explicit ErrorResponder(const Parts& parts) : parts_(parts) {}

  /// Whose request is being handled. Views.
  struct User {
    const server::Exchange* connection = nullptr;
    std::string_view identity;
    std::string_view client;
  };
  /// While it lives, refusals of the request are noted as those of `identity`. On the stack of the loop.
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

  /// A problem document. [loop]
  void problem(const Request& request, const http::ProblemCode& code, std::string_view detail,
               std::span<const http::Header> headers = {}) const;
  /// The same by 429 or 503, for a client that may try again after `seconds`. [loop]
  void retryLater(const Request& request, int status, std::string_view detail,
                  std::string_view seconds = retryAfter()) const;
  /// Forbids what a page of another site asks for, as its browser may add the visitor's credentials by itself. True:
  /// the request has been answered. [loop]
  bool forbidForeign(const Request& request) const;
  /// Logs an answer that a browser will hide from the page that asked, as CORS does not let the page read it. [loop]
  void logHidden(const server::Exchange& connection, const http::Head& head, int status) const;
  /// Logs a request, or a part of it, that comes to nothing though it is answered; no `reason`: it does not. [loop]
  void log(const Request& request, int status, std::string_view reason) const {
    if (!reason.empty()) note(request.connection, &request.head, status, reason);
  }
  /// Notes an answer that refuses its request, for the log and for /status. [loop]
  void note(const server::Exchange& connection, int status, std::string_view type, std::string_view body) const;

 private:
  void note(const server::Exchange& connection, const http::Head* head, int status, std::string_view reason) const;

  const Parts parts_;
  User user_;
};

}  // namespace sse::api
