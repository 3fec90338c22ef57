#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "presence/presence.h"
#include "sse/presence.h"

/// The presence events that subscribers receive. [any]
namespace sse::presence {

/// The complete `clients` event, which has no id.
[[nodiscard]] std::string listEvent(std::string_view channel, const Roster::Page& list);

/// `client-joined` or `client-left`.
[[nodiscard]] std::string_view moveName(const Move& move);
/// Returns the data of the `client-joined` or `client-left` event.
[[nodiscard]] std::string moveData(const Move& move);

struct ParsedMove {
  std::string client;
  bool joined = true;
};

/// Parses the `event` and `data` lines of a join or leave. Returns nothing for any other text.
[[nodiscard]] std::optional<ParsedMove> parseMove(std::string_view lines);

}  // namespace sse::presence
