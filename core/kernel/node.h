#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/import_gate.h"
#include "archive/importer.h"
#include "bus/message_bus.h"
#include "cluster/cluster.h"
#include "config/values.h"
#include "kernel/control_thread.h"
#include "kernel/drain.h"
#include "kernel/http_loops.h"
#include "kernel/http_ports.h"
#include "kernel/name_claim.h"
#include "kernel/node_api.h"
#include "kernel/plugin_set.h"
#include "kernel/readiness_check.h"
#include "kernel/reload.h"
#include "kernel/status_report.h"
#include "kernel/warning_board.h"
#include "kernel/workers.h"
#include "observe/log_sink.h"
#include "observe/metric_registry.h"
#include "presence/exchange.h"
#include "presence/first_lists.h"
#include "presence/hook.h"
#include "presence/presence.h"
#include "replica/replica.h"

namespace sse::publish {
class InputEvents;
}  // namespace sse::publish

namespace sse::kernel {

/// One node: builds its parts, ties them together, starts and stops them. Made and driven by main.
///
/// The order of everything:
///   built      the fields below, from top to bottom
///   started    ports, control thread, loops, plugins (in the order of PluginSet), connections
///   stopped    plugins (transports first), loops, control thread, workers
///   destroyed  the fields below, from bottom to top
class Node {
 public:
  /// Made by main: configuration that is read and checked, plugins that are opened and checked. Outlives the node.
  struct Parts {
    const config::Values& values;
    observe::LogSink& logs;
    observe::MetricRegistry& metrics;
    PluginSet& plugins;
    std::string version;
    ReadinessCheck::OnReady on_ready = nullptr;
    bool imports = false;  ///< the node does not serve until `finishImport` is called
  };

  /// Builds the parts. No port is open, and no plugin has an instance yet.
  explicit Node(Parts parts);
  /// Stops what runs.
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  /// Tries the configuration without starting anything: plugins, addresses, certificates. The error has all problems,
  /// one a line. For a node that is not started. [main]
  Result<void> check();
  /// Opens the ports, starts threads and plugins, and accepts connections. After an error nothing runs.
  /// Code::InvalidArgument: the configuration or a plugin; Code::System: the system refused. [main]
  Result<void> start();
  /// Like `start`, but opens no port and does not contact peers. The node only follows its transport's event log, so
  /// that an import can write to it. Code::InvalidArgument if the transport has no event log. [main]
  Result<void> startOffline();
  /// For a started node with Parts::imports. The result must not be used after `stop`. [main]
  [[nodiscard]] archive::ImportTarget importTarget();
  /// Lets a node with Parts::imports become ready. [main]
  void finishImport();
  /// Begins to leave the cluster. Calls `gone` on the control thread when all streams have ended and the peers have
  /// what was published here, or when `drain.flush` is over. [any]
  void drain(std::function<void()> gone);
  /// Takes a changed configuration, which has been checked, or logs why not. Options that need a restart wait. [any]
  void reload(config::Values values);
  /// Logs why there is no changed configuration to take. [any]
  void refuseReload(std::vector<std::string> problems);
  /// Stops plugins and threads. [main]
  void stop();
  /// After `stop`: true if a call of a plugin still blocks. Its thread runs on, so the process must end without
  /// destroying the node. [main]
  [[nodiscard]] bool leftBehind() const { return left_behind_; }

 private:
  // What each part gets of the others
  replica::Replica::Parts replicaParts();
  cluster::Settings clusterSettings() const;
  presence::Presence::Parts presenceParts();
  NodeApi::Parts apiParts();
  ReadinessCheck::Parts readinessParts();
  StatusReport::Parts statusParts();
  Drain::Parts drainParts();
  Drain::Http drainOfHttp();
  Reload::Parts reloadParts();
  void count(NodeCounts& counts);
  std::unique_ptr<Host> makeHost(const std::string& owner);
  void onBusFailure(std::string_view owner, std::string_view what);

  void claimName();
  PluginSet::Problems configurePlugins();
  Result<void> makeHook();
  Result<void> startPlugins();
  void useLog();
  void warnIfOpen();
  void tick();
  void checkHealth();
  void notePeers();
  void becomeReady();
  void onImportGate(bool is_closed);
  void apply(const config::Values& values, const std::shared_ptr<const net::TlsContext>& tls);

  /// How this node learns who is present at its peers. At most one of the two exists.
  struct PresenceSync {
    std::unique_ptr<presence::Exchange> exchange;     ///< with a transport that carries notices
    std::optional<presence::FirstLists> first_lists;  ///< with any other transport, until the node is ready
  };

  struct Webhooks {
    std::unique_ptr<Host> host;
    std::unique_ptr<presence::Hook> hook;
  };

  struct Imports {
    archive::ImportGate gate;  ///< imports by other processes
    bool is_importing;         ///< this node's own import is not finished
  };

  const Parts parts_;
  const std::unique_ptr<Logger> log_;
  const std::unique_ptr<Logger> bus_log_;
  const std::unique_ptr<Logger> cluster_log_;
  const std::shared_ptr<WarningBoard> warnings_;  ///< shared with the log, which writes to it
  NodeInfo info_;
  NameClaim name_claim_;
  ControlThread control_;
  bus::MessageBus bus_;
  HttpPorts ports_;
  api::Node api_shared_;  ///< filled by `api_`; the replica reads the node's state from it
  replica::Replica replica_;
  Imports imports_{{replica_.appender(), [this](bool is_closed) { onImportGate(is_closed); }}, parts_.imports};
  cluster::Cluster cluster_;
  presence::Presence presence_;
  NodeApi api_;
  Workers workers_;
  HttpLoops loops_;
  ReadinessCheck readiness_;
  StatusReport status_;
  Drain drain_;
  Reload reload_;
  std::string asking_for_presence_;  ///< empty: nothing does
  PresenceSync presence_sync_;
  std::unique_ptr<publish::InputEvents> inputs_;  ///< only with an input plugin
  Webhooks webhooks_;                             ///< only with presence.hook.url
  std::vector<Registration> subscriptions_;       ///< from the start of the plugins to their stop
  Registration ticker_;
  bool left_behind_ = false;
};

}  // namespace sse::kernel
