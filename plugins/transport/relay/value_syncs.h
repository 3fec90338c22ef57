#pragma once

#include "transport/relay/hub.h"
#include "transport/relay/links.h"

namespace sse::relay {

/// Asks peers for the current values that their events have not brought: each peer once a second, page by page. One
/// peer is asked at a time, so a fresh node gets the table once, and from the others only what that one lacked. A peer
/// that does not answer within a second holds up no other, and a peer that is stopping does not wait for its turn.
/// Returns true while the first pass of a link is due or under way. [control]
bool askForValues(Hub& hub, const Links& links);

}  // namespace sse::relay
