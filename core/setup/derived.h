#pragma once

#include "config/values.h"

namespace sse::setup {

/// Sets options that follow from others. There is one: `gossip.bind` becomes `http.address` if that is a loopback
/// address, and gossip has no address of its own and no other host to join. So a node for this host alone opens no port
/// to other hosts. [main]
void derive(config::Values& values);

}  // namespace sse::setup
