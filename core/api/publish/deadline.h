#pragma once

#include <cstdint>
#include <string_view>

#include "channel/expiry.h"
#include "http/head.h"
#include "server/exchange.h"
#include "sse/result.h"

namespace sse::api {

inline constexpr std::string_view kDeadlineHeader = "Publish-Deadline";

/// Implements `readDeadline` for a request that has the header. [loop]
[[nodiscard]] Result<std::int64_t> parseDeadline(const http::Head& head, server::Exchange& connection);

/// Parses a request's `Publish-Deadline` into Unix milliseconds. Returns channel::Expiry::kNoDeadline if the header is
/// absent, and Code::InvalidArgument if it is malformed. If there is a deadline, the response will report this node's
/// clock as `Node-Time`: proxies replace `Date` with their own time. [loop]
[[nodiscard]] inline Result<std::int64_t> readDeadline(const http::Head& head, server::Exchange& connection) {
  if (head.count(kDeadlineHeader) == 0) return channel::Expiry::kNoDeadline;
  return parseDeadline(head, connection);
}

/// Responds with 503 to a request whose deadline has passed. The body includes the node's time as `now`, with which a
/// client can correct for a wrong clock. [loop]
void rejectPastDeadline(server::Exchange& connection, std::int64_t deadline_ms);

}  // namespace sse::api
