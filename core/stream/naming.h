#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "channel/journal.h"
#include "stream/stream_options.h"

/// Builds the SSE comments that state each event's channels (`?names=true`) and event ID (`?identities=true`).
/// Publishers cannot forge them. A stream with these comments is always served by the Pump (pump.h), which writes to
/// each stream individually. All functions: [any]
namespace sse::stream {

/// Returns the comment lines that `options` requests for `entry`: one such as `: channel news` for each of its channels
/// that the stream reads, and one such as `: identity 42-0a1b2c3d`.
[[nodiscard]] std::string namingLines(const StreamOptions& options, const channel::Entry& entry);

/// Returns a comment line such as `: channel news`.
[[nodiscard]] std::string channelLine(std::string_view channel);
void appendChannelLine(std::string& out, std::string_view channel);

/// Returns the `: had` comment that begins a stream with `?identities=true`. It lists the version vector `had`: the
/// events that the client has received from another node. Returns an empty string if `had` is empty.
[[nodiscard]] std::string hadLine(const std::vector<Identity>& had);

/// Returns the `: current` comment, with the node's version vector, that a stream with `?identities=true` receives when
/// it has caught up. `after` is the stream's start position.
[[nodiscard]] std::string currentLine(const channel::Journal& journal, std::uint64_t after);

}  // namespace sse::stream
