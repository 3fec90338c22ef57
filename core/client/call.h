#pragma once

#include <Poco/Net/HTTPRequest.h>
#include <memory>
#include <optional>
#include <poll.h>
#include <string>
#include <string_view>

#include "sse/dialer.h"
#include "sse/http_client/answer_reader.h"

namespace sse::client {

/// A non-blocking connection for sequential HTTP requests. Unlike the blocking sessions of client::Connector, it
/// detects a response or a disconnect while the request body is still being written. The owner polls `wait()`, and
/// calls `step` when the socket is ready and also several times per second.
///
/// Owned by the command and used only by its thread.
class Call {
 public:
  /// Begins to connect to the numeric `address` of `target`.
  Call(const DialTarget& target, const std::string& address);

  /// Queues the request line and headers. The previous request must have received its response.
  void ask(const Poco::Net::HTTPRequest& request);
  /// Queues a chunk of the body. An empty one ends the body.
  void sendChunk(std::string_view bytes);

  /// Makes as much progress as possible without blocking. Returns the response once it is complete, and nullopt until
  /// then. Must not be called again after an error. Code::Unauthenticated and Code::Unsupported indicate TLS failures.
  Result<std::optional<HttpAnswer>> step();

  [[nodiscard]] pollfd wait() const;
  /// Returns true if the connection is established and all queued data has been written to the socket.
  [[nodiscard]] bool flushed() const { return stream_ && queued_.empty(); }
  /// Returns true if the connection can be reused after the response.
  [[nodiscard]] bool reusable() const { return answer_->reusable(); }

 private:
  Result<void> flush();
  Result<std::optional<HttpAnswer>> receive();

  DialAttempt dial_;
  std::unique_ptr<Stream> stream_;  ///< null while connecting
  std::string queued_;
  std::optional<http_client::AnswerReader> answer_;
};

}  // namespace sse::client
