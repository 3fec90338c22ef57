#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "api/node.h"
#include "cluster/cluster_view.h"
#include "cluster/peer_flush.h"
#include "cluster/value_flush.h"
#include "config/values.h"
#include "kernel/plugin_set.h"
#include "kernel/readiness_check.h"
#include "replica/append_notifier.h"
#include "sse/bus.h"
#include "sse/log.h"
#include "sse/loop.h"

namespace sse::kernel {

/// Takes a node out of service in steps. The node reports not ready, closes its port and its streams, rejects
/// publishes, and finally waits for peers to copy its events and current values. Owned by the node and used on the
/// control thread. docs/internals/architecture.md describes the steps.
class Drain {
 public:
  struct Settings {
    Duration delay{0};  ///< drain.delay: time between reporting not ready and closing the port
    Duration flush{0};  ///< drain.flush: maximum wait for peers to receive this node's events
    static Settings from(const config::Values& values);
  };

  /// The operations that a drain performs on the HTTP server. Each `done` is called on the control thread.
  struct Http {
    std::function<void()> close_port;
    std::function<bool()> reopen_port;  ///< lets peers reconnect; returns false if the port cannot be opened now
    std::function<void(std::function<void()> done)> end_streams;
    std::function<void(std::function<void()> done)> end_turns;  ///< waits for one more iteration of each loop
  };

  struct Parts {
    Bus& bus;
    Loop& loop;
    Logger& log;
    PluginSet& plugins;
    ReadinessCheck& readiness;
    const replica::AppendNotifier& appends;
    std::atomic<publish::NodeState>& state;
    const std::atomic<std::uint64_t>& acknowledged;  ///< all connected peers have this node's events up to here
    std::function<std::shared_ptr<const cluster::ClusterView>()> cluster;
    const Gauge& streams;
    Http http;
  };

  Drain(Parts parts, Settings settings)
      : parts_(std::move(parts)),
        settings_(settings),
        flush_(parts_.bus, parts_.loop, parts_.log),
        value_flush_(parts_.bus, parts_.loop) {}

  Drain(const Drain&) = delete;
  Drain& operator=(const Drain&) = delete;

  /// The new settings apply to the remaining steps. [control]
  void setSettings(Settings settings) { settings_ = settings; }
  /// Starts the drain, and calls `gone` after its last step. Further calls do nothing. [control]
  void begin(std::function<void()> gone);
  /// Cancels the remaining steps without undoing the completed ones. [control]
  void cancel();

 private:
  void closePort();
  void keepPort();
  void refusePublishes();
  void announceLeaving();
  void waitForPeers();
  [[nodiscard]] bool hasPeers() const;
  void reportAwaited();
  void reportHandover();
  void endWait();
  void reportUnlinked() const;

  const Parts parts_;
  Settings settings_;
  cluster::PeerFlush flush_;
  cluster::ValueFlush value_flush_;
  int open_waits_ = 0;  ///< how many of `flush_` and `value_flush_` are still waiting
  std::function<void()> gone_;
  bool cancelled_ = false;
  bool port_open_ = true;
  bool peer_missing_ = false;  ///< a peer's link is broken, and the peer lacks events of this node
  Registration missing_peers_;
  Registration timer_;
};

}  // namespace sse::kernel
