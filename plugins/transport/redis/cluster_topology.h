#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "transport/redis/config.h"
#include "transport/redis/reply.h"

namespace sse::redis {

/// One server of a Redis Cluster.
struct ClusterMember {
  Endpoint endpoint;      ///< where the cluster wants clients to connect
  std::string hostname;   ///< the name that it announces; may be empty
  std::string id = {};    ///< its node ID
  std::size_t shard = 0;  ///< the same for a master and its replicas
  bool is_master = false;
};

/// Parses the reply to CLUSTER SHARDS, and omits the servers that the cluster considers failed. `queried_host` is the
/// host of servers that announce no address. [any]
std::vector<ClusterMember> clusterMembersOf(const redisReply& shards, const std::string& queried_host, bool uses_tls);

/// Parses the reply to CLUSTER SLOTS, which lacks masters without slots and may lack new replicas. [any]
std::vector<ClusterMember> slotServersOf(const redisReply& ranges, const std::string& queried_host);

/// Returns the hash slot of a key. [any]
std::uint16_t hashSlotOf(std::string_view key);

}  // namespace sse::redis
