#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "api/subscribe/poll.h"
#include "channel/journal.h"
#include "sse/channel_protocol.h"
#include "stream/tap.h"

/// Adapters that serve a Reading through one of the node's streams. A Reading is a protocol plugin's request to read a
/// channel's events by number (see sse/channel_protocol.h).
namespace sse::api {

/// The state of the journal when the plugin decided on the Reading.
struct Snapshot {
  const channel::Journal& journal;
  /// The journal position at which the event log's numbering begins. It changes if the event log gets a new epoch, and
  /// the Reading then reports `lost`.
  std::uint64_t base;
  /// Number of the newest event. If the event log records a loss after it, the Reading reports `lost`.
  std::uint64_t number;
};

/// Creates the Poll for a Reading that has a single response, which `then` sends. [loop]
std::shared_ptr<Poll> pollOf(const Poll::Parts& parts, const Reading& reading, const Snapshot& snapshot,
                             std::function<void(const Request&, const Found&)> then);

/// Creates the hook that formats a stream's output, for a Reading whose response is streamed. [loop]
std::shared_ptr<stream::Tap> tapOf(Reading reading, const Snapshot& snapshot);

}  // namespace sse::api
