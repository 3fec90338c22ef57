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
#include "sse/host.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "stream/clients.h"

namespace sse::kernel {

/// What the API of all loops shares: an `api::Node`, filled from the configuration and from other parts of the node.
/// Owned by the node, outlives the loops.
class NodeApi {
 public:
  struct Parts {
    const config::Values& values;  ///< of the start
    const NodeInfo& node;
    api::Node& shared;  ///< filled by this class
    publish::Shared& publishing;
    resume::OtherNodes& others;
    cluster::PeerCounts& peer_counts;
    presence::Presence& presence;
    PluginSet& plugins;
    Loop& control;  ///< the control thread's
    observe::LogSink& logs;
    observe::MetricRegistry& metrics;
    std::function<void(std::function<void()> work)> offload;  ///< runs work that makes a page
    std::function<std::string()> status;                      ///< the document of /status without its channels
    std::function<std::string()> not_ready;                   ///< why the node is not ready; empty: it is
  };
  explicit NodeApi(Parts parts);

  [[nodiscard]] api::Node& shared() { return shared_; }
  [[nodiscard]] const api::ApiMetrics& counters() const { return counters_; }
  [[nodiscard]] stream::ClientRegistry& clients() { return clients_; }
  [[nodiscard]] Logger& log() { return *log_; }

  /// Lets requests reach the plugins. After they are configured, before the first request. [control]
  void usePlugins();
  /// Lets operators look up users. Before the transport starts. [control]
  void answerLookups(Bus& bus, std::function<std::shared_ptr<const cluster::ClusterView>()> cluster);
  /// Lets operators export and search the stored data. Before the transport starts. [control]
  void serveExports(Bus& bus, api::Scans::ReadLog read_log);
  /// Takes the limits for publishers of `values`. [any]
  void setPublishLimits(const config::Values& values);

 private:
  void fill();

  [[nodiscard]] bool isUpgrade(std::string_view protocol) const {
    return std::ranges::find(upgrades_, protocol) != upgrades_.end();
  }

  /// Hands a connection over to the transport that takes its protocol. [any]
  void upgrade(std::string protocol, std::string address, std::string received, net::Connected socket);

  const Parts parts_;
  const std::unique_ptr<Logger> log_;
  api::ApiMetrics counters_;
  stream::ClientRegistry clients_;
  std::vector<std::string> upgrades_;  ///< protocols that transports take connections of
  api::Node& shared_ = parts_.shared;
  std::unique_ptr<api::Lookups> lookups_;
  std::unique_ptr<api::Scans> scans_;
};

}  // namespace sse::kernel
