#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/cluster.h"
#include "cluster/load_exchange.h"
#include "cluster/log_counts.h"
#include "cluster/rebalancer.h"
#include "kernel/http_loops.h"
#include "kernel/http_ports.h"
#include "memory/budget.h"
#include "replica/replica.h"
#include "sse/host.h"
#include "sse/transport.h"

namespace sse::kernel {

/// Measures this node's load for the other nodes, and moves streams when the rebalancer decides to. The node creates
/// it once the transport has started, and destroys it when the plugins stop. [control]
class LoadSharing {
 public:
  struct Parts {
    const NodeInfo& node;
    std::string address;  ///< http.address
    Guarantees transport;
    Bus& bus;
    Loop& control;
    Logger& log;
    Metrics& metrics;
    const api::Node& api;
    const memory::Budget& memory;
    const HttpPorts& ports;
    cluster::Cluster& cluster;
    replica::Replica& replica;
    HttpLoops& loops;
  };

  explicit LoadSharing(Parts parts);

  /// Call it a few times per second. `rebalances` is the current value of stream.rebalance.
  void tick(bool rebalances);
  /// Returns the smallest memory limit among this node and its ready peers.
  [[nodiscard]] std::size_t smallestMemoryLimit() const;

 private:
  [[nodiscard]] cluster::LoadExchange::Parts exchangeParts();
  [[nodiscard]] cluster::NodeLoad ownLoad() const;
  [[nodiscard]] bool logHasHistory() const;
  void showMembers();
  void watchLimits();
  void reportMissingPermission(bool rebalances);
  [[nodiscard]] cluster::Rebalancer::Input rebalancerInput() const;

  const Parts parts_;
  std::uint64_t evicted_ = 0;  ///< events that history.budget or the memory limit have evicted
  Clock::time_point short_history_until_;
  std::uint64_t rejected_ = 0;  ///< streams that limits.clients_per_channel has rejected
  Clock::time_point rejecting_until_;
  Clock::time_point step_at_;
  bool lacked_permission_ = false;
  bool is_log_available_ = true;
  Registration log_availability_;
  cluster::LoadExchange exchange_;
  std::optional<cluster::LogCounts> log_counts_;
  cluster::Rebalancer rebalancer_;
};

}  // namespace sse::kernel
