#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster_view.h"
#include "sse/event.h"
#include "sse/host.h"

namespace sse::web {

/// A plugin's line.
struct PluginRow {
  std::string kind;
  std::string name;
  std::string version;
  std::string state;
  std::string reason;  ///< empty: none
};

/// Something to look at.
struct WarningRow {
  std::string id;
  std::string text;
  std::string about;
  std::uint64_t count = 0;
  std::int64_t seconds_ago = 0;
};

/// What delays events before they reach this node. A field is empty if it does not apply or has not been measured.
struct Delays {
  std::optional<std::int64_t> lag_ms = {};
  std::optional<std::int64_t> storage_read_ms = {};
  std::optional<std::int64_t> storage_write_ms = {};
  std::optional<std::int64_t> queued_reads = {};
};

/// The node's memory, in bytes.
struct MemoryUsage {
  std::size_t used = 0;
  std::size_t limit = 0;
  int pressure = 0;  ///< see memory::Pressure
};

/// The facts of `GET /status` besides its channels.
struct StatusFacts {
  const NodeInfo* info = nullptr;
  std::shared_ptr<const cluster::ClusterView> view;
  std::vector<PluginRow> plugins;
  std::vector<WarningRow> warnings;
  std::string not_ready;  ///< why; empty: it is ready
  std::int64_t uptime_s = 0;
  std::string reloaded;  ///< when a changed configuration was taken; empty: never
  std::uint64_t published = 0;
  std::uint64_t delivered = 0;
  std::optional<Identity> log;  ///< the newest event of a log that the transport keeps; none: it keeps none
  Delays delays;
  MemoryUsage memory;
};

/// The status document without its channels, as JSON text. [any]
std::string statusJson(const StatusFacts& facts);

}  // namespace sse::web
