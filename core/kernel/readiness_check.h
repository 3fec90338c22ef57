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

/// Checks whether the node is ready: its plugins and its cluster have to be. Keeps the reason for /readyz, and reports
/// each change to the log, to /status and to the service manager. Owned by the node, lives on the control thread.
class ReadinessCheck {
 public:
  /// Called each time that the node becomes ready. [control]
  using OnReady = std::function<void(std::uint16_t http_port)>;

  struct Parts {
    std::function<Readiness()> ask;  ///< plugins and cluster, now
    const std::atomic<publish::NodeState>& state;
    const NodeInfo& node;
    const Loop& loop;
    Logger& log;
    WarningBoard& warnings;
    Metrics& metrics;
    Duration patience;  ///< how long a node that was never ready may lack something before that is reported
    OnReady on_ready = nullptr;
  };

  explicit ReadinessCheck(Parts parts)
      : parts_(std::move(parts)),
        started_at_(parts_.loop.now()),
        ready_(parts_.metrics.gauge("sse_node_ready", "1 while /readyz returns 200")) {}

  /// Asks plugins and cluster, and reports a change, unless the node is still starting or leaves. [control]
  void run();
  /// Why the node is not ready, as of the last run; empty: it is. [any]
  [[nodiscard]] std::string reason() const;
  /// Sets the reason of a node that leaves, for example the peers that it waits for. [control]
  void setReason(std::string reason);

 private:
  void report(const Readiness& readiness);

  const Parts parts_;
  const Clock::time_point started_at_;
  Gauge& ready_;
  std::optional<std::string> reported_;  ///< the reason of the last report, empty: ready; none: no report yet
  bool manager_knows_ = false;           ///< it was told that the node has started
  mutable std::mutex mutex_;
  std::string reason_;  ///< under the mutex
};

}  // namespace sse::kernel
