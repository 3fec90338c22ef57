#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "channel/entry.h"
#include "publish/filters.h"
#include "sse/protocol.h"
#include "sse/result.h"

/// Validation and construction of published events, shared by HTTP publishing and plugins. The checks return
/// Code::InvalidArgument on failure. All functions: [any]
namespace sse::publish {

/// Checks an event ID chosen by a publisher. It must have 1 to 128 printable ASCII characters with no space at either
/// end, and must be neither `earliest` nor in the format of the cluster's own IDs.
Result<void> checkId(std::string_view id);

/// Checks an event name. It must have at most 256 bytes and no control characters, and must not be one of the reserved
/// names `gap` and `token-expiring`.
Result<void> checkEvent(std::string_view event);

/// Joins channel names, each followed by LF, which is the format of EventView::more_channels.
[[nodiscard]] std::string joinedNames(std::span<const std::string> names);

/// Returns the EventKind of an event that is published to the given number of channels.
[[nodiscard]] EventKind kindOf(std::size_t channels, bool restricted);

/// Checks the channels, encoding, name and ID of `event` by the rules that apply to publishing over HTTP.
Result<void> checkPublication(const Publication& event);

/// Passes a plugin's event through `filters` and creates its journal entry. The event must have at least one channel.
/// filters.h lists the errors.
Result<channel::EntryRef> makeEntry(const Publication& event, const Filters& filters, const Filters::Origin& origin,
                                    std::string_view idempotency = {});

/// Creates the journal entry for an event that the node itself generates, which is never filtered.
channel::EntryRef makeOwnEntry(const Publication& event);

}  // namespace sse::publish
