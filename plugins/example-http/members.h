#pragma once

#include <vector>

#include "sse/http_client.h"
#include "sse/messages.h"
#include "sse/result.h"

namespace consul {

/// Parses a response of Consul's health endpoint: `[{"Node": {"Address": …}, "Service": {"Address": …, "Port": …}}]`.
/// Returns the listed nodes, or an error that describes what is wrong with the response. [any]
sse::Result<std::vector<sse::Member>> membersOf(const sse::HttpAnswer& answer);

}  // namespace consul
