#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "channel/journal.h"
#include "stream/stream_options.h"

/// Builds the SSE comments that state each event's channels (`?names=true`) and event ID (`?identities=true`).
/// Publishers cannot forge them. A stream with these comments is always served by the Pump (pump.h), which writes to
/// each stream individually. All free functions: [any]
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

/// Caches the frames of recent events together with their comments. The browser client always requests the comments, so
/// a fan-out would otherwise encode the same bytes for each subscriber. Owned by a Pump. [loop]
class NamedFrames {
 public:
  /// Returns a frame with the `namingLines` of `entry`, followed by `block`, which is one of the entry's blocks. The
  /// entry must have no further channels, because their comments depend on what the stream reads.
  [[nodiscard]] const channel::EntryRef& get(const StreamOptions& options, const channel::EntryRef& entry,
                                             std::string_view block);

 private:
  struct Slot {
    channel::EntryRef entry;  ///< keeps the address of `block` from being reused
    std::string_view block;
    bool names = false;
    bool identities = false;
    channel::EntryRef frame;
  };

  std::array<Slot, 16> slots_;  ///< by position, so that the events of a burst do not evict each other
  std::string buffer_;
};

}  // namespace sse::stream
