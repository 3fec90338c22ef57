#pragma once

#include "transport/relay/hub.h"
#include "transport/relay/links.h"

namespace sse::relay {

/// Requests the current values that did not arrive as events, from each peer once a second, page by page. One peer is
/// queried at a time, so a new node receives the table once, and from the other peers only what the first one lacked. A
/// peer that does not respond within a second does not delay the others, and a stopping peer does not wait for its
/// turn. Returns true while any peer's table has yet to be read to its end for the first time. [control]
bool askForValues(Hub& hub, const Links& links);

}  // namespace sse::relay
