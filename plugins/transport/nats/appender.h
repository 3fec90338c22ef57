#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "sse/host.h"
#include "sse/log_outbox.h"
#include "transport/nats/feed.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/session.h"

namespace sse::nats {

/// Sends this node's events to the stream, and turns the server's acknowledgements into outcomes for their publishers.
/// A *ticket* is the number that identifies one of this node's publishes. Owned by EventLog; lives on the control
/// thread.
class Appender {
 public:
  struct Callbacks {
    std::function<void(const std::string& reason)> rejected;  ///< the server rejects writes
    std::function<void()> check_stream;                       ///< a response suggests that the stream has changed
    std::function<void()> numbers_reused;                     ///< the stream was replaced; a reconnect follows
  };

  /// `timeout` is how long a publish may wait.
  Appender(Host& host, const StreamConfig& config, Duration timeout, Session& session, const Feed& feed,
           Callbacks callbacks);

  /// The pending publishes. Call `reportOutcomes` after changing them.
  [[nodiscard]] LogOutbox& outbox() { return outbox_; }
  /// Sends the queued events, and rejects those that do not leave `reserved` bytes of the server's payload limit free.
  /// Requires a connection.
  void send(std::size_t reserved);
  void onAcknowledgement(std::uint64_t ticket, const Message& response);
  /// Handles a permission error, which the server sends instead of an acknowledgement. Returns false if it matches no
  /// event in flight.
  bool onPermissionError(std::string_view text);
  /// Notifies the publishers whose events have been stored or rejected.
  void reportOutcomes();

 private:
  void confirm(std::uint64_t ticket, std::uint64_t number);
  void confirmDeleted(std::uint64_t ticket, std::uint64_t number);
  void checkDuplicate(std::uint64_t ticket, std::uint64_t number);
  [[nodiscard]] Identity idOf(std::uint64_t sequence) const;

  Host& host_;
  const StreamConfig& config_;
  Session& session_;
  const Feed& feed_;
  const Callbacks callbacks_;
  LogOutbox outbox_;
};

}  // namespace sse::nats
