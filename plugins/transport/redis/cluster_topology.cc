#include "transport/redis/cluster_topology.h"

#include <set>
#include <utility>

namespace sse::redis {
namespace {

/// Looks up a field in an array of alternating names and values. A missing field is an empty reply.
const redisReply& mapField(const redisReply& map, std::string_view name) {
  static constexpr redisReply kMissing{};
  const auto items = itemsOf(map);
  for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
    if (textOf(*items[i]) == name) return *items[i + 1];
  }
  return kMissing;
}

Endpoint announcedEndpoint(const redisReply& server, const std::string& queried_host, bool uses_tls) {
  auto host = textOf(mapField(server, "endpoint"));
  if (host == "?") host = textOf(mapField(server, "ip"));  // The cluster prefers host names, but this server has none.
  const auto tls_port = mapField(server, "tls-port").integer;
  const auto port = uses_tls && tls_port != 0 ? tls_port : mapField(server, "port").integer;
  return {host.empty() ? queried_host : std::string(host), static_cast<std::uint16_t>(port)};
}

/// `server` has an endpoint, a port, a node ID and optionally a map of its other addresses.
ClusterMember slotServerOf(const redisReply& server, const std::string& queried_host) {
  const auto fields = itemsOf(server);
  const auto other_address = [&fields](std::string_view name) {
    return fields.size() > 3 ? textOf(mapField(*fields[3], name)) : std::string_view();
  };
  const auto host = textAt(server, 0) == "?" ? other_address("ip") : textAt(server, 0);
  return {
      .endpoint = {host.empty() ? queried_host : std::string(host), static_cast<std::uint16_t>(numberAt(server, 1))},
      .hostname = std::string(other_address("hostname")),
      .id = std::string(textAt(server, 2))};
}

}  // namespace

std::vector<ClusterMember> clusterMembersOf(const redisReply& shards, const std::string& queried_host, bool uses_tls) {
  std::vector<ClusterMember> members;
  std::size_t index = 0;
  for (const auto* const shard : itemsOf(shards)) {
    for (const auto* const server : itemsOf(mapField(*shard, "nodes"))) {
      auto endpoint = announcedEndpoint(*server, queried_host, uses_tls);
      if (endpoint.port == 0 || textOf(mapField(*server, "health")).starts_with("fail")) continue;
      members.push_back({.endpoint = std::move(endpoint),
                         .hostname = std::string(textOf(mapField(*server, "hostname"))),
                         .id = std::string(textOf(mapField(*server, "id"))),
                         .shard = index,
                         .is_master = textOf(mapField(*server, "role")) == "master"});
    }
    ++index;
  }
  return members;
}

std::vector<ClusterMember> slotServersOf(const redisReply& ranges, const std::string& queried_host) {
  constexpr std::size_t kMasterField = 2;  // after the first and the last slot, and before the replicas
  std::vector<ClusterMember> members;
  std::set<std::string> listed;  // A shard appears once for each of its ranges.
  for (const auto* const range : itemsOf(ranges)) {
    const auto fields = itemsOf(*range);
    const auto shard = members.size();
    for (auto i = kMasterField; i < fields.size(); ++i) {
      auto member = slotServerOf(*fields[i], queried_host);
      member.shard = shard;
      member.is_master = i == kMasterField;
      if (member.endpoint.port != 0 && listed.insert(member.id).second) members.push_back(std::move(member));
    }
  }
  return members;
}

std::uint16_t hashSlotOf(std::string_view key) {
  constexpr unsigned kSlots = 16384;
  constexpr unsigned kPolynomial = 0x1021;  // CRC-16/XMODEM
  const auto open = key.find('{');
  const auto close = key.find('}', open);
  if (close != std::string_view::npos && close > open + 1) key = key.substr(open + 1, close - open - 1);
  unsigned crc = 0;
  for (const char byte : key) {
    crc ^= static_cast<unsigned>(static_cast<unsigned char>(byte)) << 8U;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1U) ^ ((crc & 0x8000U) != 0 ? kPolynomial : 0);
  }
  return static_cast<std::uint16_t>(crc % kSlots);
}

}  // namespace sse::redis
