#pragma once

#include <cstdint>

#include "transport/redis/config.h"
#include "transport/redis/server_query.h"

/// The query that finds out whether a server of a Redis Cluster serves the log's hash slot, and if not, whether it has
/// keys of the log anyway. All functions: [any]
namespace sse::redis {

/// Implements ServerQuery::NextCommand. The other functions interpret the complete response.
[[nodiscard]] ServerQuery::Command nextSurveyCommand(const RedisConfig& config, const ServerQuery::Response& response);

/// The reply to EXISTS of RedisConfig::guard, a key in the log's slot. It is an error unless the server serves the
/// slot.
[[nodiscard]] const Result<Reply>& guardReply(const ServerQuery::Response& response);

/// Whether the server is the source of a migration that moves the slot's keys one by one.
[[nodiscard]] bool isMigrating(const ServerQuery::Response& response);

enum class LogKeys : std::uint8_t { None, Some, Unknown };

/// Whether a master has keys of the log. The copies that it receives during an atomic slot migration are not included,
/// because the source keeps the originals. Valkey counts them in CLUSTER COUNTKEYSINSLOT, but hides them from SCAN.
[[nodiscard]] LogKeys logKeysOf(const ServerQuery::Response& response);

}  // namespace sse::redis
