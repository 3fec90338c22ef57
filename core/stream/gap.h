#pragma once

#include <string>
#include <string_view>

#include "channel/journal.h"

namespace sse::stream {

/// The block of a `gap` event on `channel`, without an id: events after `last_event_id` cannot be had. Of several gaps
/// only the last gets an id. So a client whose connection breaks between them is told all of them again. [any]
std::string gapLines(std::string_view channel, std::string_view last_event_id, std::string_view reason,
                     const channel::Extent& extent);

/// The line `id:` that goes before the lines of the last gap. [any]
std::string idLine(const Identity& place);

/// Appends the event `sse-cluster-position`, for an EventSource that keeps an ID only if data comes with it. [any]
void addPositionEvent(std::string& lines, std::string_view id);

/// The id of an entry as this node shows it. [any]
std::string shownId(const channel::Entry& entry);

}  // namespace sse::stream
