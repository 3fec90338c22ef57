#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/admin/lookups.h"
#include "api/export/scans.h"
#include "api/node.h"
#include "cluster/peer_counts.h"
#include "config/values.h"
#include "kernel/plugin_set.h"
#include "net/connected.h"
#include "observe/log_sink.h"
#include "observe/metric_registry.h"
#include "setup/memory_settings.h"
#include "sse/host.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "stream/clients.h"

namespace sse::kernel {

/// Populates the `api::Node` that all loops share, from the configuration and the node's other components. Owned by the
/// node, and outlives the loops.
class NodeApi {
 public:
  struct Parts {
    const config::Values& values;  ///< the startup configuration
    const NodeInfo& node;
    memory::Budget& memory;
    api::Node& shared;  ///< filled by this class
    publish::Shared& publishing;
    resume::OtherNodes& others;
    cluster::PeerCounts& peer_counts;
    presence::Presence& presence;
    PluginSet& plugins;
    Loop& control;  ///< the control thread's loop
    observe::LogSink& logs;
    observe::MetricRegistry& metrics;
    std::function<void(std::function<void()> work)> offload;  ///< runs work, such as rendering /status, on a worker
    std::function<std::string()> status;                      ///< returns the /status document without its channels
    std::function<std::string()> not_ready;                   ///< why the node is not ready, or empty if it is
  };
  explicit NodeApi(Parts parts);

  [[nodiscard]] api::Node& shared() { return shared_; }
  [[nodiscard]] const api::ApiMetrics& counters() const { return counters_; }
  [[nodiscard]] stream::ClientRegistry& clients() { return clients_; }
  [[nodiscard]] Logger& log() { return *log_; }

  /// Routes requests to the plugins. Call it after they are configured and before the first request. [control]
  void usePlugins();
  /// Lets operators look up users. Call it before the transport starts. [control]
  void answerLookups(Bus& bus, std::function<std::shared_ptr<const cluster::ClusterView>()> cluster);
  /// Lets operators export and search the stored data. Call it before the transport starts. [control]
  void serveExports(Bus& bus, api::Scans::ReadLog read_log);
  /// Applies the publish limits in `values`. Call it before the first request. [any]
  void setPublishLimits(const config::Values& values, const setup::MemorySettings& memory);

 private:
  void fill();

  [[nodiscard]] bool isUpgrade(std::string_view protocol) const {
    return std::ranges::find(upgrades_, protocol) != upgrades_.end();
  }

  /// Passes an upgraded connection to the transport that handles its protocol. [any]
  void upgrade(std::string protocol, std::string address, std::string received, net::Connected socket);

  const Parts parts_;
  const std::unique_ptr<Logger> log_;
  api::ApiMetrics counters_;
  stream::ClientRegistry clients_;
  std::vector<std::string> upgrades_;  ///< the upgrade protocols that transports accept
  api::Node& shared_ = parts_.shared;
  std::unique_ptr<api::Lookups> lookups_;
  std::unique_ptr<api::Scans> scans_;
};

}  // namespace sse::kernel
