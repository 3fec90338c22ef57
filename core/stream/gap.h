#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "channel/journal.h"

namespace sse::stream {

inline constexpr std::array kGapReasons{"history", "peer-hole", "unknown-id", "unknown-position"};

/// The block of a `gap` event on `channel`, without an id: events after `last_event_id` cannot be had. Of several gaps
/// only the last gets an id. So a client whose connection breaks between them is told all of them again. [any]
std::string gapLines(std::string_view channel, std::string_view last_event_id, std::string_view reason,
                     const channel::Extent& extent);

/// Returns the reason of the first gap in `lines`, which contain results of `gapLines`. [any]
std::string_view gapReasonIn(std::string_view lines);

/// Returns the JSON object of each gap in `lines`, which contain results of `gapLines`. [any]
std::vector<std::string_view> gapDataIn(std::string_view lines);

/// The line `id:` that goes before the lines of the last gap. [any]
std::string idLine(const Identity& place);

/// Appends the event `sse-cluster-position`, for an EventSource that keeps an ID only if data comes with it. [any]
void addPositionEvent(std::string& lines, std::string_view id);

/// The id of an entry as this node shows it. [any]
std::string shownId(const channel::Entry& entry);

}  // namespace sse::stream
