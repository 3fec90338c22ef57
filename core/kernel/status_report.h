#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/cluster_view.h"
#include "kernel/plugin_set.h"
#include "kernel/warning_board.h"
#include "sse/event.h"
#include "sse/host.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "web/status_document.h"

namespace sse::kernel {

/// Builds the /status document except for its channels: the node, its plugins, its peers and its warnings. Owned by the
/// node. The control thread updates the plugin states, and worker threads render the document.
class StatusReport {
 public:
  struct Parts {
    const NodeInfo& node;
    const WarningBoard& warnings;
    std::function<std::shared_ptr<const cluster::ClusterView>()> cluster;
    std::function<std::string()> not_ready;  ///< the reason shown by /readyz, or empty if the node is ready
    const Counter& published;
    const Counter& delivered;
    Metrics& metrics;
    std::function<std::optional<Identity>()> log = {};  ///< returns the newest ID read from the event log, if any
    std::function<web::Delays()> delays = {};
    std::function<web::MemoryUsage()> memory = {};
  };

  explicit StatusReport(Parts parts)
      : parts_(std::move(parts)),
        failed_plugins_(parts_.metrics.gauge("sse_node_failed_plugins", "plugins that have failed")) {}

  /// Stores the states of all plugins and updates the metric of failed plugins. [control]
  void setPlugins(std::vector<PluginStatus> plugins);
  /// Records the current time as that of the last successful reload. [any]
  void noteReload();
  /// The document as JSON text. [any]
  [[nodiscard]] std::string json() const;

 private:
  const Parts parts_;
  const Clock::time_point started_at_ = Clock::now();
  Gauge& failed_plugins_;
  mutable std::mutex mutex_;
  std::vector<PluginStatus> plugins_;  ///< guarded by `mutex_`
  std::string reloaded_;               ///< time of the last reload, or empty; guarded by `mutex_`
};

}  // namespace sse::kernel
