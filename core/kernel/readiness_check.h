#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "api/node.h"
#include "kernel/warning_board.h"
#include "sse/host.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "sse/plugin.h"

namespace sse::kernel {

/// Checks whether the node is ready, which requires both its plugins and its cluster to be ready. Stores the reason for
/// /readyz, and reports each change to the log, /status and the service manager (systemd). Owned by the node and used
/// on the control thread.
class ReadinessCheck {
 public:
  /// Called each time that the node becomes ready. [control]
  using OnReady = std::function<void(std::uint16_t http_port)>;

  struct Parts {
    std::function<Readiness()> ask;  ///< returns the current readiness of the plugins and the cluster
    const std::atomic<publish::NodeState>& state;
    const NodeInfo& node;
    const Loop& loop;
    Logger& log;
    WarningBoard& warnings;
    Metrics& metrics;
    Duration patience;  ///< grace period after startup, during which a node that has never been ready logs no warning
    OnReady on_ready = nullptr;
    /// Removes from a reason what anonymous clients of /readyz must not see.
    std::function<std::string(const std::string&)> public_reason = [](const std::string& reason) { return reason; };
  };

  explicit ReadinessCheck(Parts parts)
      : parts_(std::move(parts)),
        started_at_(parts_.loop.now()),
        ready_(parts_.metrics.gauge("sse_node_ready", "1 while /readyz returns 200")) {}

  /// Checks the plugins and the cluster, and reports any change unless the node is starting or shutting down. [control]
  void run();
  /// Returns why the node was not ready at the last check, or an empty string if it was ready. [any]
  [[nodiscard]] std::string reason() const;
  /// If `text` ends with `reason()`, restores what Parts::public_reason has removed from it. For /status. [any]
  [[nodiscard]] std::string withDetails(const std::string& text) const;
  /// Sets the reason during shutdown, for example to name the peers that the node is waiting for. [control]
  void setReason(std::string reason);

 private:
  void report(const Readiness& readiness);

  const Parts parts_;
  const Clock::time_point started_at_;
  Gauge& ready_;
  std::optional<std::string> reported_;  ///< the last reported reason (empty if ready); nullopt before any report
  bool manager_knows_ = false;           ///< the service manager was notified that the node has started
  mutable std::mutex mutex_;
  std::string reason_;           ///< guarded by `mutex_`
  std::string detailed_reason_;  ///< guarded by `mutex_`
};

}  // namespace sse::kernel
