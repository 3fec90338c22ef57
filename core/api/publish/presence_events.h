#pragma once

#include <vector>

#include "api/node.h"
#include "presence/presence.h"
#include "publish/appender.h"

namespace sse::api {

/// Publishes presence changes (clients that join or leave a channel) as events of this node. Those that the event log
/// temporarily fails to store are handed back to Presence for a retry. `appender` must be the control
/// thread's. [control]
void publishMoves(const std::vector<presence::Move>& moves, const Node& node, publish::Appender& appender);

}  // namespace sse::api
