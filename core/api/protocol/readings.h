#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "api/subscribe/poll.h"
#include "channel/journal.h"
#include "sse/channel_protocol.h"
#include "stream/tap.h"

/// The Reading of a protocol plugin as a stream of the node.
namespace sse::api {

/// What the request has seen when it decided on the Reading.
struct Snapshot {
  const channel::Journal& journal;
  std::uint64_t base;    ///< PositionNames::base. If the log gets a new epoch, it changes and the Reading finds `lost`
  std::uint64_t number;  ///< of the newest event. If the log tells of a loss behind it, the Reading finds `lost`
};

/// For a Reading that is answered once, by `then`. [loop]
std::shared_ptr<Poll> pollOf(const Poll::Parts& parts, const Reading& reading, const Snapshot& snapshot,
                             std::function<void(const Request&, const Found&)> then);

/// For a Reading whose answer is a stream. [loop]
std::shared_ptr<stream::Tap> tapOf(Reading reading, const Snapshot& snapshot);

}  // namespace sse::api
