#pragma once

#include <functional>
#include <set>
#include <utility>

#include "sse/host.h"
#include "transport/nats/feed.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/session.h"

namespace sse::nats {

/// Determines the stream's epoch on each new connection, before the node follows the stream. It creates a missing
/// stream, and starts a new epoch if the stream has lost events that this node has received. Owned by EventLog; lives
/// on the control thread.
class EpochResolver {
 public:
  struct Callbacks {
    std::function<void(const StreamState&)> found;     ///< the stream exists; may be called several times
    std::function<void(const StreamState&)> changed;   ///< the feed must enter the stream's epoch; precedes `resolved`
    std::function<void(const StreamState&)> resolved;  ///< the feed can continue on this stream
  };

  EpochResolver(Host& host, const StreamConfig& config, Session& session, const Feed& feed, Callbacks callbacks)
      : host_(host), config_(config), session_(session), feed_(feed), callbacks_(std::move(callbacks)) {}

  /// Requests the stream's state, and eventually calls `resolved` or reconnects. No server responds during a leader
  /// election, so `retryIfDue` repeats the request, and the first response is used.
  void resolve();
  void retryIfDue(Clock::time_point now);
  void onDisconnected() { retry_at_ = kNoDeadline; }
  void onCaughtUp() { doubt_until_ = kNoDeadline; }
  /// Records whether the log has reused numbers that this node has already received, which requires a new epoch.
  void setNumbersReused(bool reused) { numbers_reused_ = reused; }

 private:
  void createStream(unsigned replicas);
  void onStream(const StreamState& stream);
  void verifyLoss(const StreamState& stream);
  void replaceEpoch(const StreamState& stream);
  void writeEpoch(const StreamState& stream);

  Host& host_;
  const StreamConfig& config_;
  Session& session_;
  const Feed& feed_;
  const Callbacks callbacks_;
  Tag fresh_{};           ///< the epoch last seen on an empty, replicated stream
  std::set<Tag> former_;  ///< epochs of the stream that are no longer valid
  bool numbers_reused_ = false;
  Clock::time_point retry_at_ = kNoDeadline;     ///< when to repeat `resolve`
  Clock::time_point doubt_until_ = kNoDeadline;  ///< deadline for the servers to stop reporting a former epoch
};

}  // namespace sse::nats
