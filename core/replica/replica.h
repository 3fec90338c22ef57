#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>

#include "base/clock.h"
#include "base/tag.h"
#include "channel/arrivals.h"
#include "channel/journal.h"
#include "publish/appender.h"
#include "replica/append_notifier.h"
#include "replica/journal_metrics.h"
#include "replica/lost_writers.h"
#include "replica/value_metrics.h"
#include "resume/other_nodes.h"
#include "sse/bus.h"
#include "sse/fill_adapter.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"
#include "sse/transport.h"

namespace sse::replica {

class EditKeeper;
class OrderedLog;

/// This node's copy of the cluster's events. It owns the journal and everything that keeps the journal in step with the
/// transport: arrivals from peers, the event log, the saved copy of the current values, and the timeouts of writers.
///
/// The loop, the bus, the clocks and the random numbers are passed in, so the kernel and the simulator run the same
/// code. Owned by the node, and outlives the event loops. The accessors may be called from any thread.
class Replica {
 public:
  struct Parts {
    Tag tag;  ///< the epoch of this process
    channel::Limits limits;
    Duration peer_timeout;
    const std::atomic<publish::NodeState>& state;
    Bus& bus;
    Loop& control;  ///< the control thread's loop
    Logger& log;
    Metrics& metrics;
    /// Returns true if this node receives the events of `node` over a link. [any]
    std::function<bool(const Tag& node)> linked = [](const Tag&) { return false; };
    /// Wakes the event loop with this index, because the journal has something for its subscribers. [any]
    std::function<void(unsigned loop)> wake = [](unsigned) {};
    /// Adds the node's statistics that the journal does not track. [any]
    std::function<void(NodeCounts&)> count = {};
    /// Reads the same clock as `control`, in microseconds, but may be called from any thread.
    std::function<std::int64_t()> now_us = base::nowMicroseconds;
    std::function<std::int64_t()> unix_ms = base::unixMilliseconds;
    std::function<std::uint64_t()> random = base::randomNumber;
  };
  explicit Replica(Parts parts);
  ~Replica();

  /// Makes the journal follow the event log of a transport with Guarantees::log. Call it before the transport starts.
  /// Calls `current` once, when the newest events have been read and the node may start serving. [control]
  void useLog(const Guarantees& transport, Logger& log, std::function<void()> current);

  [[nodiscard]] AppendNotifier& appends() { return appends_; }
  [[nodiscard]] channel::Journal& journal() { return journal_; }
  [[nodiscard]] resume::OtherNodes& others() { return others_; }
  /// The state that the Appenders of all threads share.
  [[nodiscard]] publish::Shared& publishing() { return publishing_; }
  /// The control thread's Appender.
  [[nodiscard]] publish::Appender& appender() { return appender_; }
  /// Returns null until `useLog` has been called.
  [[nodiscard]] OrderedLog* log() { return log_.get(); }

  /// Evicts history that exceeds a limit, ends the runs whose writers have timed out, and updates the metrics. Call it
  /// several times per second. [control]
  void tick();
  /// The part of `tick` that evicts history. [control]
  void sweep();
  /// Returns true while marks from peers are buffered waiting for earlier events. [control]
  [[nodiscard]] bool marksWait() const { return arrivals_.waiting() > 0; }
  /// Notifies peers of a `position` at which streams of this node are about to end, so that the clients can resume
  /// there on other nodes. [any]
  void announceEnding(std::uint64_t position);
  /// Call it when the bus has dropped messages. They may have contained events from peers, so this reports a loss to
  /// subscribers. [control]
  void reportDropped();

 private:
  [[nodiscard]] channel::Journal::Callbacks journalCallbacks();
  [[nodiscard]] bool isStarting() const { return parts_.state.load() == publish::NodeState::Starting; }
  void awaitArrivals(std::function<void()> done, Duration timeout);
  void onEvents(const PeerEvents& message);
  void warnOfCutRuns(std::uint64_t chunks, const std::string& text);
  void noteDropped(const Identity& upto);
  void onCaughtUp(const PeerCaught& message);
  [[nodiscard]] std::int64_t nowUs() const;

  const Parts parts_;
  JournalMetrics metrics_;
  ValueMetrics value_metrics_{parts_.metrics};
  AppendNotifier appends_;
  resume::CheckpointStore checkpoints_;
  channel::Journal journal_;
  channel::Arrivals arrivals_;
  Counter& events_;
  Counter& duplicates_;
  Counter& losses_;
  Gauge& waiting_;
  Counter& cut_;
  std::uint64_t cut_counted_ = 0;
  std::uint64_t too_long_counted_ = 0;
  Clock::time_point log_cut_at_;  // earliest time for the next `runs-cut` log line
  std::set<Tag> doubtful_;        // epochs whose events the bus may have dropped; see noteDropped
  bool spoiled_ = false;          // the bus has dropped a part of the sync that is running
  // `fills_` and `on_caught_` must subscribe to the bus before the members below do. A message's events are then
  // already in the journal when those members receive the message.
  FillAdapter fills_;
  const Registration on_caught_;
  resume::OtherNodes others_;
  publish::Counters counters_{parts_.metrics};
  publish::Shared publishing_{journal_, counters_, parts_.state};
  publish::Appender appender_;
  LostWriters lost_writers_{appender_};
  std::unique_ptr<OrderedLog> log_;
  std::unique_ptr<EditKeeper> edit_keeper_;  ///< only with an event log
};

}  // namespace sse::replica
