#pragma once

#include "config/values.h"

namespace sse::setup {

/// Converts plugin names to lower case and sets the one derived default: `gossip.bind` becomes `http.address` if that
/// is a loopback address and gossip has neither its own address nor a remote host to join. A local-only node thus opens
/// no port to other hosts. [main]
void derive(config::Values& values);

}  // namespace sse::setup
