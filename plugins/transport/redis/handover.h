#pragma once

#include <functional>
#include <memory>
#include <string>

#include "sse/host.h"
#include "transport/redis/config.h"
#include "transport/redis/server_query.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Whether `master` was promoted with every write that `replica` had at that time. [any]
[[nodiscard]] bool hasInheritedAllWrites(const ServerInfo& master, const ServerInfo& replica);

/// Recognizes a failover that has lost no write, such as one by the FAILOVER command, outside a Redis Cluster.
///
/// Such a failover is a *handover*. To prove it, the node queries the master that it used last. That same process
/// (identified by Redis's run ID) must now be a replica of the new master. Both must also continue from the replication
/// ID that the node last saw there. Without the last condition, a lossless failover could hide a lossy one just before
/// it.
///
/// Shared by the consecutive sessions of a node. [control]
class Handover {
 public:
  /// Receives the former master's run ID if the handover is proven, and an empty string otherwise.
  using Done = std::function<void(const std::string& predecessor)>;

  Handover(Host& host, const RedisConfig& config) : host_(host), config_(config) {}

  /// Records the master that the node is using, with its run ID and its current replication ID.
  void remember(const Place& place, std::string run, std::string history);
  /// Checks whether `master` has all writes of the remembered one. It calls `done` once, possibly before returning,
  /// unless the next call cancels the check.
  void verify(const ServerInfo& master, Done done);

 private:
  Host& host_;
  const RedisConfig& config_;
  Endpoint endpoint_;
  std::string address_;  ///< the IP address, because a host name may already point to the new master
  std::string run_;
  std::string history_;
  std::unique_ptr<ServerQuery> query_;
};

}  // namespace sse::redis
