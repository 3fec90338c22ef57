#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "presence/presence.h"
#include "sse/presence.h"

/// Formats and parses the presence events that subscribers receive. A *move* is a client's join or leave. [any]
namespace sse::presence {

/// Returns the SSE text of the `clients` event, which lists a channel's clients. The event has no ID.
[[nodiscard]] std::string listEvent(std::string_view channel, const Roster::Page& list);

/// Returns the event name, `client-joined` or `client-left`.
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
