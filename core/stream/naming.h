#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "channel/journal.h"
#include "stream/stream_options.h"

/// Builds the SSE comments that identify events for `?names=true` and `?identities=true`. Publishers cannot forge them.
/// A stream with these comments is always served by the Pump. All functions: [any]
namespace sse::stream {

/// Returns the comment lines that `options` requests for `entry`: one such as `: channel news` for each of its channels
/// that the stream reads, and one such as `: identity 42-0a1b2c3d`.
[[nodiscard]] std::string namingLines(const StreamOptions& options, const channel::Entry& entry);

/// `: channel news`
[[nodiscard]] std::string channelLine(std::string_view channel);
void appendChannelLine(std::string& out, std::string_view channel);

/// Returns the first line of a stream with identities whose client has received the events `had` from another node.
[[nodiscard]] std::string hadLine(const std::vector<Identity>& had);

/// Returns the line that a stream with identities receives when it has caught up. `after` is its start position.
[[nodiscard]] std::string currentLine(const channel::Journal& journal, std::uint64_t after);

}  // namespace sse::stream
