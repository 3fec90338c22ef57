#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "bench/production/requests.h"

namespace sse::bench {

/// The client's side of one streaming GET request on its own connection. It does no I/O.
class Exchange {
 public:
  struct Response {
    std::string status;      ///< empty until the response starts
    std::string body;        ///< the caller removes what it has read
    bool has_ended = false;  ///< whether the server has closed or reset the HTTP/2 stream
  };

  static std::unique_ptr<Exchange> overHttp1(const StreamRequest& request);
  static std::unique_ptr<Exchange> overHttp2(const StreamRequest& request);
  virtual ~Exchange() = default;

  /// Returns the bytes to send to the server now.
  virtual std::string takeOutput() = 0;
  /// Decodes bytes from the server into the response. Throws an exception if they are malformed.
  virtual void receive(std::string_view bytes) = 0;

  Response& response() { return response_; }

 private:
  Response response_;
};

}  // namespace sse::bench
