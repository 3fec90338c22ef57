#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sse/dialer.h"
#include "sse/host.h"
#include "sse/http_client/answer_reader.h"
#include "sse/http_client/message.h"
#include "sse/http_client/resolver.h"

namespace sse::http_client {

/// The server that a connection sends its requests to.
struct Server {
  std::string host;  ///< a name or a numeric address
  std::uint16_t port = 0;
  std::shared_ptr<const TlsClient> tls;  ///< nullptr: plain http
};

/// A non-blocking connection to a server, which carries one request at a time. Owned by the pool. No callback runs
/// after it is destroyed. [control]
class Connection {
 public:
  /// Receives the result of a request. May destroy the connection.
  using Done = std::function<void(Result<HttpAnswer> answer)>;
  /// The connection's state after a request.
  enum class After : std::uint8_t {
    Over,      ///< the connection cannot be reused
    Reusable,  ///< another request may follow
    /// Like Over, but the request failed on a reused connection before any response byte arrived. The server may have
    /// closed the idle connection at just that moment.
    Stale,
  };

  /// `broken` is called if the connection fails or closes while idle. It may destroy the connection.
  Connection(Host& host, const Server& server, Resolver& resolver, std::size_t largest_answer,
             std::function<void()> broken);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Sends `message`, which must remain valid until `done` is called. `done` is called once, after `send` has returned.
  /// No other request may be in flight. While connecting, each address gets an equal share of the time until `end`, but
  /// the caller must enforce that deadline for the request.
  void send(const Message& message, Clock::time_point end, Done done);

  /// Returns the address that is connected or being tried, or an empty string before the first attempt.
  [[nodiscard]] const std::string& address() const { return dialer_.address(); }
  /// Valid from the moment that `done` is called.
  [[nodiscard]] After after() const { return after_; }

 private:
  void connect(const Addresses& addresses, Clock::time_point end);
  void onReady(std::uint32_t ready);
  void begin();
  void push();
  void pull();
  void take(std::string_view bytes);
  void onEnd(const Error& why);
  void watch(std::uint32_t wanted);
  void breakOff();
  bool isQuiet();
  void finish(Result<HttpAnswer> answer);

  Host& host_;
  const Server& server_;
  Resolver& resolver_;
  const std::size_t largest_answer_;
  const std::function<void()> broken_;
  Dialer dialer_;
  std::unique_ptr<Stream> stream_;  ///< null until it is connected
  After after_ = After::Over;
  std::uint32_t interest_ = 0;
  const Message* message_ = nullptr;
  std::size_t sent_ = 0;  ///< bytes of `message_` written so far
  Clock::time_point begun_{};
  Duration waited_{};
  AnswerReader reader_;
  Done done_;
  Registration watch_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::http_client
