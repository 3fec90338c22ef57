#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "channel/listing.h"

namespace sse::channel {

/// Criteria for ranking this node's channels. Ties are broken by the most recent event, then by name.
struct Ranking {
  enum class By : std::uint8_t { Subscribers, LastEvent, Size };
  By by = By::Subscribers;
  std::string prefix;  ///< only channels whose names start with this are ranked
};

/// Returns the `max` highest-ranked channels, the busiest first. [worker]
[[nodiscard]] std::vector<Listed> busiest(const Listing& listing, const Ranking& ranking, std::size_t max);

}  // namespace sse::channel
