#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "channel/journal.h"
#include "stream/stream_options.h"

/// The comments by which a client tells events apart: `?names=true` and `?identities=true`. No publisher can write
/// them. A stream that has them always goes by the pump. All functions: [any]
namespace sse::stream {

/// `: channel news`, for each channel of `entry` that the stream reads, and `: identity 42-0a1b2c3d`.
[[nodiscard]] std::string namingLines(const StreamOptions& options, const channel::Entry& entry);

/// `: channel news`
[[nodiscard]] std::string channelLine(std::string_view channel);
void appendChannelLine(std::string& out, std::string_view channel);

/// What a stream with identities begins with, if its client has these events from another node.
[[nodiscard]] std::string hadLine(const std::vector<Identity>& had);

/// What such a stream is told when it has caught up. `after`: where it starts.
[[nodiscard]] std::string currentLine(const channel::Journal& journal, std::uint64_t after);

}  // namespace sse::stream
