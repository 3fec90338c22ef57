#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "config/values.h"
#include "kernel/http_ports.h"
#include "kernel/plugin_set.h"
#include "kernel/warning_board.h"
#include "net/tls_context.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::kernel {

/// Gives a running node a changed configuration: all of it or, if anything is refused, nothing. Owned by the node,
/// lives on the control thread.
class Reload {
 public:
  struct Parts {
    const config::Values& started;  ///< the configuration that the node started with
    PluginSet& plugins;
    PluginSet::MakeHost make_host;
    const HttpPorts& ports;
    /// Changes the settings of the core, which cannot fail. `tls`: new certificates of the port; nullptr: it has none.
    std::function<void(const config::Values& values, const std::shared_ptr<const net::TlsContext>& tls)> apply;
    const Loop& loop;
    Logger& log;
    WarningBoard& warnings;
    Metrics& metrics;
  };

  explicit Reload(Parts parts)
      : parts_(std::move(parts)),
        refused_(parts_.metrics.gauge("sse_node_reload_failed", "1 if the last configuration reload was rejected")),
        restart_required_(parts_.metrics.gauge("sse_node_restart_required",
                                               "1 if a reloaded configuration has changes that need a restart")) {}

  /// Takes `next`, which has been checked against the option tables, or logs why not. [control]
  void take(std::shared_ptr<const config::Values> next);
  /// Logs why there is no configuration to take. [control]
  void refuse(const std::vector<std::string>& problems) { report(problems); }

 private:
  /// Shows the outcome in the log, the metric and /status. No problems: the reload was taken.
  void report(const std::vector<std::string>& problems);
  /// Reports the options that have changed and need a restart.
  void reportRestart(const config::Values& next);
  /// Replaces the warnings about secrets that are probably mistakes.
  void reportSecrets(const config::Values& next);
  /// Logs a warning about the option `key`, and lists it in /status until it is withdrawn.
  void warn(const char* id, const std::string& key, const std::string& text);

  const Parts parts_;
  std::shared_ptr<const config::Values> taken_;  ///< by the last reload; none yet: the node has those of its start
  Gauge& refused_;
  Gauge& restart_required_;
};

}  // namespace sse::kernel
