#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "transport/nats/connection.h"
#include "transport/nats/health.h"
#include "transport/nats/login.h"
#include "transport/nats/running_clock.h"

namespace sse::nats {

/// The value of a deadline that is not set.
inline constexpr auto kNoDeadline = Clock::time_point::max();
inline constexpr const char* kNoQuorum = "the NATS server has lost contact with the stream's other replicas";

/// Keeps one connection to a NATS server open, and replaces it after a failure or timeout. No response callback runs
/// after its connection has closed. Owned by EventLog; lives on the control thread.
class Session {
 public:
  struct Callbacks {
    std::function<void()> opened;
    std::function<void(Connection::Arrived)> arrived;
    std::function<void(const std::string& reason)> failed;  ///< precedes `closing`, unless the reconnect is planned
    std::function<void()> closing;                          ///< all copies of `connection()` must be released
    std::function<void()> closed;
  };

  /// `stream` is the stream's name on the server. `login` must live until `stop`.
  Session(Host& host, Login& login, std::string stream, Callbacks callbacks);

  void connect();
  /// Releases the connection permanently, without calling any callback.
  void stop();
  /// Closes the connection, and opens a new one after `pause`. Events that were sent on the old connection and were
  /// stored will arrive through the new connection's feed.
  void reconnect(Duration pause);
  /// Reports a failure, and reconnects after a short delay.
  void fail(const std::string& reason);
  /// Fails the connection if the server has timed out. Call it more often than RunningClock::kMaxStep.
  void checkTimeout();
  /// Records a permission error that no specific operation accounts for, because it may explain a later timeout.
  void notePermissionError(std::string_view text);

  /// Sends a JetStream request about the stream, such as "STREAM.INFO". Does nothing without a connection.
  void request(const std::string& operation, const std::string& body, Connection::Answer done);
  /// Null while disconnected. The reference stays valid, and always refers to the current connection.
  [[nodiscard]] const std::shared_ptr<Connection>& connection() const { return connection_; }
  [[nodiscard]] Health& health() { return health_; }
  /// Returns the time for `health()` and other server timeouts. It excludes periods in which this thread did not run.
  Clock::time_point runningTime() { return clock_.read(host_.loop().now()); }

 private:
  struct PermissionError {
    std::string text;
    Clock::time_point at;
  };

  void onOpened(std::shared_ptr<Connection> connection);

  Host& host_;
  Login& login_;
  const std::string stream_;
  const Callbacks callbacks_;
  RunningClock clock_;
  Health health_;
  PermissionError permission_error_;
  std::optional<Lifetime> alive_;  ///< exists until `stop`
  Registration retry_;
  std::shared_ptr<Connection> connection_;
};

}  // namespace sse::nats
