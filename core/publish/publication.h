#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "channel/entry.h"
#include "sse/protocol.h"
#include "sse/result.h"

/// What an event may be, whichever way it comes. All functions: [any]
namespace sse::publish {

/// Whether a publisher may give an event this id.
Result<void> checkId(std::string_view id);

/// Whether a publisher may give an event this name.
Result<void> checkEvent(std::string_view event);

/// As EventView::more_channels.
[[nodiscard]] std::string joinedNames(std::span<const std::string> names);

/// The kind of an event for `channels` channels.
[[nodiscard]] EventKind kindOf(std::size_t channels, bool restricted);

/// Whether a publisher could have published this by HTTP.
Result<void> checkPublication(const Publication& event);

/// The entry for a plugin's event, which has a channel at least.
channel::EntryRef makeEntry(const Publication& event, std::string_view idempotency = {});

}  // namespace sse::publish
