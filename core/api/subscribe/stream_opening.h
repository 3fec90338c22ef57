#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/request.h"
#include "sse/auth.h"
#include "stream/streamer.h"

/// Helpers for opening both event streams and streams of current values. [any]
namespace sse::api {

/// Creates an Opening with the subscriber's identity, the expiry of its credentials, and its connection.
[[nodiscard]] stream::Opening openingOf(const Decision& decision, server::Upstream upstream, Clock::time_point now);
/// Returns an SSE comment that lists the ignored parameters, or an empty string if there are none.
[[nodiscard]] std::string ignoredLine(const std::vector<std::string>& ignored);
[[nodiscard]] std::string heartbeatHeader(std::int64_t heartbeat_ms);

}  // namespace sse::api
