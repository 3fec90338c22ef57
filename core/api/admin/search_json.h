#pragma once

#include <nlohmann/json_fwd.hpp>

#include "api/refusals.h"
#include "stream/search.h"

namespace sse::api {

/// Formats this node's result of a user lookup. Its lists are truncated to fit into one message between nodes. [any]
[[nodiscard]] nlohmann::json searchJson(const stream::Search& search, const Refusals& refusals);

}  // namespace sse::api
