#pragma once

#include <string>
#include <string_view>

#include "http/head.h"
#include "sse/auth.h"
#include "sse/result.h"

namespace sse::access {

/// The credentials of a request. Views point into its head.
struct Credentials {
  std::string_view authorization;
  std::string cookie;  ///< all Cookie headers as one (RFC 6265 5.4, RFC 9113 8.2.3)
  std::string access_token;
  bool blank = false;         ///< the one that counts is there and empty
  bool others_blank = false;  ///< the same where authorization does not count

  /// True if a browser may have sent them all by itself: cookies, certificates, the password that its user gave to the
  /// site. Then they do not show that the page which sent the request knows them. [any]
  [[nodiscard]] bool ambient() const;
  /// Puts them into a question to the auth plugins, the token among them included. The question points into this. [any]
  void putInto(AuthRequest& question, std::string_view cookie_name) const;
  /// Takes `authorization` out of a question that these were put into, so that the cookie or the query counts. [any]
  void passOverAuthorization(AuthRequest& question, std::string_view cookie_name) const;
};

/// Reads them; `cookie_name` is the name of the cookie that may hold a token. It is an error if the request has several
/// Authorization headers or access_token parameters, or a query that cannot be decoded. [any]
[[nodiscard]] Result<Credentials> credentialsOf(const http::Head& head, std::string_view cookie_name);

/// A hint for a client that probably sent its credentials in the wrong way. Example: for `?token=x` it is
/// `"token" in the query is not read; expected access_token`. Empty: nothing looks like credentials. [any]
[[nodiscard]] std::string missedCredentials(const http::Head& head);

}  // namespace sse::access
