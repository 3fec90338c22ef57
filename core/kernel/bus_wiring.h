#pragma once

#include <vector>

#include "api/node.h"
#include "kernel/http_loops.h"
#include "kernel/warning_board.h"
#include "sse/bus.h"
#include "sse/loop.h"

namespace sse::kernel {

/// The components of a node that handle bus messages from plugins.
struct Subscribers {
  const Loop& control;  ///< the control thread's loop
  WarningBoard& warnings;
  api::Node& api;
  HttpLoops& loops;
};

/// Subscribes the components to their messages for the lifetime of the returned registrations. `cluster::Cluster` and
/// `Drain` subscribe separately. [control]
[[nodiscard]] std::vector<Registration> wireBus(Bus& bus, const Subscribers& parts);

}  // namespace sse::kernel
