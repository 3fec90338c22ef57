#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace sse {

/// A client that is subscribed to a channel for which the node tracks presence.
struct PresentClient {
  std::string channel;      ///< at most 2048 bytes
  std::string client;       ///< the stream's client id; at most 256 bytes
  std::uint64_t since = 0;  ///< seconds since 1970
  /// A protocol plugin's own data about the client, at most 8192 bytes. Empty for entries of the node's built-in list.
  std::string about = {};

  bool operator==(const PresentClient&) const = default;
};

/// A snapshot of the present clients. A stream that resumes after `last_event_id` receives every later change.
struct PresentClients {
  std::vector<PresentClient> clients;
  std::string last_event_id;
};

/// The clients that joined or left on one node.
struct PresenceChange {
  bool whole = false;  ///< if true, `here` starts a new list, which replaces all earlier entries of that node
  std::vector<PresentClient> here = {};
  std::vector<PresentClient> gone = {};

  bool operator==(const PresenceChange&) const = default;
};

/// A channel's joins and leaves are events of a separate channel, whose name has this prefix. It is a control
/// character, so no ordinary channel name can contain it.
inline constexpr std::string_view kPresenceOf = "\x02";

/// Returns true if `channel` carries joins and leaves. No pattern matches such a channel. [any]
[[nodiscard]] inline bool isPresenceChannel(std::string_view channel) { return channel.starts_with(kPresenceOf); }

}  // namespace sse
