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

/// Takes a leaving node out of service in steps: not ready; port closed and streams ending; publishes refused; waiting
/// for peers to copy its events and current values; gone. Owned by the node, lives on the control thread.
/// docs/architecture.md describes the steps.
class Drain {
 public:
  struct Settings {
    Duration delay{0};  ///< drain.delay: from "not ready" to the closing of the port
    Duration flush{0};  ///< drain.flush: how long it waits for peers to take what was published here
    static Settings from(const config::Values& values);
  };

  /// What a drain does to HTTP. Each `done` is called on the control thread.
  struct Http {
    std::function<void()> close_port;
    std::function<bool()> reopen_port;  ///< for peers that lost their link; false: the system refuses for now
    std::function<void(std::function<void()> done)> end_streams;
    std::function<void(std::function<void()> done)> end_turns;  ///< until each loop has had one more turn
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

  /// Steps that are still to come take these. [control]
  void setSettings(Settings settings) { settings_ = settings; }
  /// Takes the first step, and the others in their time; calls `gone` after the last. Once: later calls do nothing.
  /// [control]
  void begin(std::function<void()> gone);
  /// Takes no further step. What was done stays as it is. [control]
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
  int open_waits_ = 0;  ///< of `flush_` and `value_flush_`
  std::function<void()> gone_;
  bool cancelled_ = false;
  bool port_open_ = true;
  bool peer_missing_ = false;  ///< a peer's link is broken, and the peer lacks events of this node
  Registration missing_peers_;
  Registration timer_;
};

}  // namespace sse::kernel
