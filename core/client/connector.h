#pragma once

#include <Poco/Exception.h>
#include <Poco/Net/HTTPClientSession.h>
#include <Poco/Net/HTTPRequest.h>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "client/access.h"
#include "client/url.h"

namespace sse::client {

/// How long a command waits.
struct Patience {
  std::chrono::microseconds connect;  ///< for the connection with its handshake, and for the server to take bytes
  std::chrono::microseconds answer = std::chrono::microseconds::max();  ///< for the next bytes of the server
  std::function<bool()> stopped = [] { return false; };                 ///< ends any wait; asked every 100 ms
};

/// One side refuses the other's certificate, or the server speaks no TLS. Trying again does not help.
class TlsRefusal : public Poco::IOException {
 public:
  using Poco::IOException::IOException;
  [[nodiscard]] const char* name() const noexcept override { return "TLS"; }
  [[nodiscard]] Poco::Exception* clone() const override { return new TlsRefusal(*this); }
  void rethrow() const override { throw *this; }
};

/// Makes the HTTP sessions and requests of a command. Poco speaks HTTP, and DialAttempt makes the connections.
///
///     const auto session = connector.session({.connect = 10s, .answer = 10s});
///     auto request = connector.request("GET", "/livez");
///     session->sendRequest(request);  // connects
///
/// - A session sends only requests that were made here, as they name the host.
/// - Failures are a Poco::Exception: a TlsRefusal, or a Poco::TimeoutException when the patience ends, for example.
/// - A stream may be quiet for hours. TCP keepalive finds out within two minutes that its server is gone.
///
/// Owned by the command and used by its one thread, which blocks.
class Connector {
 public:
  /// `access.tls` must be set if `url` is https.
  Connector(Url url, Access access);

  [[nodiscard]] const Url& url() const { return url_; }
  [[nodiscard]] DialTarget target() const;
  [[nodiscard]] std::unique_ptr<Poco::Net::HTTPClientSession> session(Patience patience) const;
  /// A request of HTTP/1.1, with the token if there is one.
  [[nodiscard]] Poco::Net::HTTPRequest request(const std::string& method, const std::string& target) const;

 private:
  const Url url_;
  const Access access_;
};

}  // namespace sse::client
