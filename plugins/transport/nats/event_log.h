#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "sse/host.h"
#include "sse/standing_warnings.h"
#include "sse/transport.h"
#include "transport/nats/appender.h"
#include "transport/nats/availability.h"
#include "transport/nats/epoch_resolver.h"
#include "transport/nats/feed.h"
#include "transport/nats/follower.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/login.h"
#include "transport/nats/notices.h"
#include "transport/nats/pages.h"
#include "transport/nats/session.h"
#include "transport/nats/value_stream.h"
#include "transport/nats/versions.h"

namespace sse::nats {

/// Connects the parts of the running transport to each other and to the bus. Owned by the plugin; lives on the control
/// thread.
///
/// There is one way to recover from any failure: Session opens a new connection, EpochResolver checks the stream's
/// epoch and last number, and Follower catches up. Only then does Appender send events again.
class EventLog {
 public:
  /// `login` must live until `stop`. `timeout` is how long a publish may wait.
  EventLog(Host& host, Login& login, StreamConfig config, Duration timeout);
  /// Releases the connection first, because its pending requests refer to the other members.
  ~EventLog() { session_.stop(); }
  EventLog(const EventLog&) = delete;
  EventLog& operator=(const EventLog&) = delete;

  void start();
  void stop();
  /// The node is ready once the newest events are in the journal. A later outage must not remove all nodes from their
  /// load balancer, because client streams stay open.
  [[nodiscard]] Readiness ready() const;

 private:
  void onOpened();
  void compareSettings(const StreamState& stream);
  void onCaughtUp();
  void onArrived(Connection::Arrived arrived);
  void onPermissionError(std::string_view text);
  void onClosing();
  void onClosed();
  void send();
  void tick();
  [[nodiscard]] bool needsNewConnection() const;
  void reconnectIfIdle();

  Host& host_;
  Login& login_;
  const StreamConfig config_;
  StandingWarnings warnings_;
  Session session_;
  Availability availability_;
  Feed feed_;
  Pages pages_;
  Appender appender_;
  Follower follower_;
  EpochResolver epochs_;
  std::unique_ptr<Notices> notices_;
  std::unique_ptr<ValueStream> values_;
  std::unique_ptr<Versions> versions_;
  std::vector<Registration> subscriptions_;
  Registration ticker_;
  Clock::time_point settle_at_ = kNoDeadline;  ///< when unconfirmed publishes of earlier connections count as lost
};

}  // namespace sse::nats
