#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sse/host.h"
#include "transport/nats/appender.h"
#include "transport/nats/feed.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/pages.h"
#include "transport/nats/session.h"
#include "transport/nats/stall_detector.h"

namespace sse::nats {

/// Follows the stream with a JetStream consumer, and passes the events that the feed (feed.h) decodes to the journal.
/// It also verifies that the consumer neither stalls nor skips messages. Owned by EventLog; lives on the control
/// thread.
class Follower {
 public:
  struct Callbacks {
    std::function<void()> caught_up;  ///< called once per connection, when `isCurrent` becomes true
    std::function<void(bool numbers_reused)> feed_failed;  ///< a reconnect follows
    std::function<void()> consumer_outdated;               ///< `needsNewConsumer` has become true
  };

  Follower(Host& host, const StreamConfig& config, Session& session, Feed& feed, Appender& appender, Pages& pages,
           Callbacks callbacks);

  /// Switches the feed and the journal to the stream's epoch, starting with its newest events.
  void enter(const StreamState& stream);
  /// Creates a consumer on the current connection, which continues where the feed has stopped.
  void follow(const StreamState& stream);
  void onMessages(std::vector<Message> messages);
  void onDisconnected() { current_ = needs_new_consumer_ = false; }
  /// Polls the state of the followed stream, to detect a new epoch and evicted messages.
  void checkStream();

  /// Whether the journal has all events that were stored before this connection began, so that events may be sent.
  [[nodiscard]] bool isCurrent() const { return current_; }
  /// Whether `isCurrent` has been true at least once.
  [[nodiscard]] bool hasStarted() const { return started_; }
  /// Whether the consumer may have skipped messages, so that the owner must reconnect when it is idle.
  [[nodiscard]] bool needsNewConsumer() const { return needs_new_consumer_; }
  /// The ID of the last event that the feed has read.
  [[nodiscard]] Identity position() const { return idOf(feed_.last().number); }

 private:
  void onFeedResult(const Result<void>& outcome);
  void deliver();
  void onStreamState(const Result<StreamState>& stream, Clock::time_point requested_at);
  void findMissing(std::uint64_t overdue);
  void checkJump(std::uint64_t target);
  void becomeCurrent();
  [[nodiscard]] Identity idOf(std::uint64_t sequence) const;

  Host& host_;
  const StreamConfig& config_;
  Session& session_;
  Feed& feed_;
  Appender& appender_;
  Pages& pages_;
  const Callbacks callbacks_;
  StallDetector stalls_;
  std::uint64_t head_ = 0;    ///< the stream's newest number when the connection began
  std::uint64_t oldest_ = 0;  ///< the stream's first sequence number when it was last checked
  bool current_ = false;
  bool started_ = false;
  bool needs_new_consumer_ = false;
};

}  // namespace sse::nats
