#pragma once

#include <Poco/Net/HTTPClientSession.h>
#include <Poco/Net/HTTPResponse.h>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "client/connector.h"
#include "sse/result.h"

namespace sse::client {

/// Sends the requests of a long administrative command over one connection, and retries temporary failures. All its
/// requests must be safe to repeat. Owned by the command and used by its one thread, which blocks.
class AdminClient {
 public:
  struct Response {
    int status = 0;
    std::string body;
    std::string problem;  ///< the status and the error's detail, as a human-readable message
  };
  /// One page of `GET /export` or `GET /export/channels`. docs/http.md describes the fields.
  struct Page {
    std::string text;
    unsigned percent = 0;
    std::uint64_t durable_streams = 0;
    bool values_incomplete = false;
    std::optional<unsigned> evicted_percent = {};
    bool values_uncertain = false;
  };

  /// The routes are appended to the path of `node`. Retries are reported on `errors`. A request fails as soon as
  /// `stopped` returns true.
  AdminClient(const Url& node, Access access, std::ostream& errors, std::function<bool()> stopped);

  /// Returns the first response that is not a temporary failure, whatever its status.
  Result<Response> send(const std::string& method, const std::string& route);
  /// Performs a *scan*: fetches all pages of `route` and passes each to `consume`. Stops at the first error.
  Result<void> scan(const std::string& route, const std::function<Result<void>(const Page&)>& consume);

 private:
  Result<Response> sendOnce(const std::string& method, const std::string& route);
  Result<Response> fetchPage(const std::string& route, const std::string& cursor);
  void sleep(Duration time) const;

  const Connector connector_;
  const std::string base_path_;
  std::ostream& errors_;
  const std::function<bool()> stopped_;
  std::unique_ptr<Poco::Net::HTTPClientSession> session_;  ///< null: the next request opens a new connection
  Poco::Net::HTTPResponse head_;                           ///< status and headers of the last response
};

/// Percent-encodes `text` as the value of a query parameter, or as one segment of a path. [any]
std::string percentEncoded(const std::string& text);

}  // namespace sse::client
