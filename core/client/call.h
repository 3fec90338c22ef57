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

/// A connection for HTTP requests, one after the other, that never blocks. Unlike a session of Connector, it hears an
/// answer or a break while the request's body is still being written. Its owner polls `wait()`, and calls `step` then
/// and several times a second.
///
/// Owned by the command and used by its one thread.
class Call {
 public:
  /// Begins to connect to the numeric `address` of `target`.
  Call(const DialTarget& target, const std::string& address);

  /// Queues the head of a request. The request before it must have been answered.
  void ask(const Poco::Net::HTTPRequest& request);
  /// Queues a chunk of the body. An empty one ends the body.
  void sendChunk(std::string_view bytes);

  /// Goes on as far as it can. Returns the answer once it is whole, and nothing before. After an error it must not be
  /// called again. Code::Unauthenticated and Code::Unsupported are refusals of TLS.
  Result<std::optional<HttpAnswer>> step();

  [[nodiscard]] pollfd wait() const;
  /// It is connected, and the socket has taken all that was queued.
  [[nodiscard]] bool flushed() const { return stream_ && queued_.empty(); }
  /// Another request may follow the answer.
  [[nodiscard]] bool reusable() const { return answer_->reusable(); }

 private:
  Result<void> flush();
  Result<std::optional<HttpAnswer>> receive();

  DialAttempt dial_;
  std::unique_ptr<Stream> stream_;  ///< null while it connects
  std::string queued_;
  std::optional<http_client::AnswerReader> answer_;
};

}  // namespace sse::client
