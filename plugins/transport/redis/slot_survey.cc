#include "transport/redis/slot_survey.h"

#include <cstddef>
#include <string>
#include <string_view>

#include "transport/redis/cluster_topology.h"

namespace sse::redis {
namespace {

// Indexes into ServerQuery::Response::replies.
constexpr std::size_t kKeyCountReply = 1;
constexpr std::size_t kFirstScanReply = 2;

/// Newer servers scan only the slot of the pattern's hash tag. Redis 7.0 scans the whole shard, so the number of SCAN
/// calls needs a limit.
constexpr std::size_t kMaxScans = 20;
constexpr const char* kKeysPerScan = "10000";

std::string patternOfLogKeys(const RedisConfig& config) {
  constexpr std::string_view kSpecial = "*?[]\\";
  std::string pattern;
  for (const char byte : config.log.substr(0, config.log.rfind(':') + 1)) {
    if (kSpecial.find(byte) != std::string_view::npos) pattern += '\\';
    pattern += byte;
  }
  return pattern + '*';
}

LogKeys scannedKeys(const ServerQuery::Response& response) {
  if (response.replies.size() <= kFirstScanReply || !response.replies.back()) return LogKeys::Unknown;
  const auto cursor_and_keys = itemsOf(**response.replies.back());
  if (cursor_and_keys.size() != 2) return LogKeys::Unknown;
  if (!itemsOf(*cursor_and_keys[1]).empty()) return LogKeys::Some;
  return textOf(*cursor_and_keys[0]) == "0" ? LogKeys::None : LogKeys::Unknown;
}

LogKeys countedKeys(const ServerQuery::Response& response) {
  if (response.replies.size() <= kKeyCountReply || !response.replies[kKeyCountReply]) return LogKeys::Unknown;
  return (*response.replies[kKeyCountReply])->integer == 0 ? LogKeys::None : LogKeys::Some;
}

}  // namespace

ServerQuery::Command nextSurveyCommand(const RedisConfig& config, const ServerQuery::Response& response) {
  const auto& replies = response.replies;
  if (replies.empty()) return {"EXISTS", config.guard};
  if (response.info.role != "master") return {};
  if (replies.size() == kKeyCountReply) return {"CLUSTER", "COUNTKEYSINSLOT", std::to_string(hashSlotOf(config.log))};
  if (guardReply(response) || isMigrating(response) || countedKeys(response) == LogKeys::None) return {};
  const auto scans = replies.size() - kFirstScanReply;
  if (scans > 0 && (scans == kMaxScans || !replies.back() || logKeysOf(response) != LogKeys::Unknown)) return {};
  const std::string cursor(scans == 0 ? "0" : textAt(**replies.back(), 0));
  return {"SCAN", cursor, "MATCH", patternOfLogKeys(config), "COUNT", kKeysPerScan};
}

const Result<Reply>& guardReply(const ServerQuery::Response& response) { return response.replies[0]; }

bool isMigrating(const ServerQuery::Response& response) {
  return !guardReply(response) && guardReply(response).error().text.starts_with("ASK ");
}

LogKeys logKeysOf(const ServerQuery::Response& response) {
  if (const auto scanned = scannedKeys(response); scanned != LogKeys::Unknown) return scanned;
  if (const auto counted = countedKeys(response); counted != LogKeys::Unknown) return counted;
  // A master that considers the slot its own is not scanned, so assume that it has keys.
  return guardReply(response) || isMigrating(response) ? LogKeys::Some : LogKeys::Unknown;
}

}  // namespace sse::redis
