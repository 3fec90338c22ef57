#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "channel/entry.h"
#include "channel/journal.h"
#include "sse/channel_set.h"

namespace sse::stream {

struct Start;

/// The comments by which a client tells events apart: `?names=true` and `?identities=true`. No publisher can write
/// them. Owned by its session, which then always goes by the pump.
struct Naming {
  std::shared_ptr<const ChannelSet> channels;  ///< those that the stream reads; null: it wants no names
  bool identities = false;
  std::string current = {};  ///< told once, when the stream has caught up

  /// `: channel news`, for each channel of `entry` that the stream reads, and `: identity 42-0a1b2c3d`. [loop]
  [[nodiscard]] std::string linesOf(const channel::Entry& entry) const;
  /// For a stream with identities: sets `current`, and returns the line that the stream begins with. [loop]
  [[nodiscard]] std::string begin(const channel::Journal& journal, const Start& start);
};

/// `: channel news` [any]
[[nodiscard]] std::string channelLine(std::string_view channel);

}  // namespace sse::stream
