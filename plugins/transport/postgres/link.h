#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "shared/postgres/connection.h"
#include "shared/postgres/url.h"
#include "transport/postgres/advice.h"

namespace sse::postgres::transport {

/// A connection with a queue of transactions. Each request gets exactly one callback, unless the link is destroyed
/// first. Owned by a Session or a UrlChange. [control]
class Link {
 public:
  struct Request {
    std::vector<Statement> statements;
    Connection::Done done = [](const Rows&) {};
    /// An empty SqlError::state means that there was no response, so the transaction may have committed.
    Connection::Rejected failed = [](const SqlError&) {};
  };
  struct Callbacks {
    /// The connection has failed, or an error shows that no call can succeed on it. The owner must call `close`.
    Connection::Rejected broken;
    std::function<void()> notified = [] {};
  };

  Link(Host& host, Duration timeout, Callbacks callbacks);

  /// Connects a closed link to the host of `url` that accepts writes. Finding it can take longer than a request may
  /// wait, so send the first request from `opened`.
  void open(const Url& url, std::function<void()> opened);
  /// Connects to the server that `other` has found, or moves there after the transaction in progress. Requests wait in
  /// the meantime.
  void follow(const Link& other);
  /// Fails all requests, including later ones, until the next `open` or `follow`.
  void close();
  void send(Request request);

  /// Returns the statements that call `sse_log_<function>` from postgres-log.sql. Its result has the alias `result`.
  [[nodiscard]] std::vector<Statement> call(std::string_view function, std::vector<Parameter> arguments) const;
  [[nodiscard]] const Url& url() const { return url_; }
  /// See Connection::server. It stays valid after `close`.
  [[nodiscard]] const std::string& server() const { return server_; }
  /// See Connection::process. Call it only from Request::done.
  [[nodiscard]] std::string process() const { return connection_.process(); }

 private:
  enum class State : std::uint8_t { Closed, Outdated, Open };
  struct Queued {
    Request request;
    Clock::time_point deadline;
  };

  void advance();
  Request takeFirst();
  void onRejected(const SqlError& error);

  Host& host_;
  const Duration timeout_;
  const Callbacks callbacks_;
  Advice advice_;
  Connection connection_;
  Url url_;
  std::string server_;
  State state_ = State::Closed;
  std::deque<Queued> queue_;
  bool in_flight_ = false;  ///< the first request of the queue has been sent
};

/// Converts an event number or a size to a `bigint`. Larger values become the maximum.
Parameter numberParameter(std::uint64_t number);
std::uint64_t numberAt(const Rows& rows, int row, const char* column);

}  // namespace sse::postgres::transport
