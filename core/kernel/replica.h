#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>

#include "api/event_log.h"
#include "channel/arrivals.h"
#include "channel/journal.h"
#include "cluster/cluster.h"
#include "config/values.h"
#include "kernel/append_notifier.h"
#include "observe/log_sink.h"
#include "resume/other_nodes.h"
#include "sse/bus.h"
#include "sse/fill_adapter.h"
#include "sse/host.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::kernel {

/// The metrics of the journal: how much it holds, and what its limits have removed. Owned by Replica. [control]
class JournalMetrics {
 public:
  explicit JournalMetrics(Metrics& metrics);
  void update(const channel::Totals& totals);

 private:
  Gauge& channels_;
  Gauge& events_;
  Gauge& bytes_;
  Gauge& budget_;
  Counter& by_channel_;
  Counter& by_age_;
  Counter& by_budget_;
  Counter& forgotten_;
  Counter& by_growth_;
  Gauge& growing_;
  Gauge& ended_;
  Counter& names_;
  Counter& left_out_;
  std::array<Counter*, 4> ends_{};  ///< by channel::Ending
  channel::Totals counted_;         ///< as of the last update
};

/// This node's replica of the events of the cluster: its journal, and the parts that keep it in step with the journals
/// of other nodes. Owned by the node, outlives the loops.
class Replica {
 public:
  struct Parts {
    const config::Values& values;  ///< of the start
    const NodeInfo& node;
    Bus& bus;
    Loop& control;  ///< the control thread's
    observe::LogSink& logs;
    Metrics& metrics;
    std::function<void(unsigned loop)> wake;  ///< the journal has something for this loop. [any]
    std::function<void(NodeCounts&)> count;   ///< adds what this node counts, but for its journal. [any]
    std::function<bool()> starting;           ///< true before the node serves clients. [control]
    std::function<void()> settled;            ///< the cluster is known, so the node may serve. Called once. [control]
  };
  explicit Replica(Parts parts);

  [[nodiscard]] AppendNotifier& appends() { return appends_; }
  [[nodiscard]] channel::Journal& journal() { return journal_; }
  [[nodiscard]] cluster::Cluster& cluster() { return cluster_; }
  [[nodiscard]] resume::OtherNodes& others() { return others_; }

  /// Takes the limits of `values`. [any]
  void setLimits(const config::Values& values);
  /// Removes events and channels that are over a limit, and updates the metrics. [control]
  void sweep();
  /// Ends the channels whose writers `sweep` has found lost. `log` numbers the events; null: this node does. [control]
  void endLost(api::EventLog* log);
  /// Tells peers about a `position` at which streams of this node are about to end, so that the clients can resume
  /// there on other nodes. [any]
  void announceEnding(std::uint64_t position);
  /// The bus has dropped messages, which may have been events of peers: reports them as lost to subscribers. [control]
  void reportDropped();

 private:
  [[nodiscard]] channel::Journal::Callbacks journalCallbacks();
  [[nodiscard]] cluster::Settings clusterSettings() const;
  void take(const PeerEvents& message);
  void noteDropped(const Identity& upto);
  void caught(const PeerCaught& message);
  [[nodiscard]] std::int64_t nowUs() const;

  const Parts parts_;
  const std::unique_ptr<Logger> log_;
  JournalMetrics metrics_;
  AppendNotifier appends_;
  resume::CheckpointStore checkpoints_;
  channel::Journal journal_;
  channel::Arrivals arrivals_;
  Counter& events_;
  Counter& duplicates_;
  Counter& losses_;
  Gauge& waiting_;
  std::int64_t swept_us_ = 0;
  std::int64_t unsure_until_us_ = 0;  // marks of writers may be on their way until then
  std::set<Tag> doubtful_;            // epochs of which the bus may have dropped events, until the next one comes
  bool spoiled_ = false;              // the bus has dropped a part of the sync that is running
  // Before the other parts subscribe: they find the events in the journal.
  FillAdapter fills_;
  const Registration on_caught_;
  cluster::Cluster cluster_;
  resume::OtherNodes others_;
};

}  // namespace sse::kernel
