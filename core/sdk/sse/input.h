#pragma once

#include "sse/plugin.h"

namespace sse {

/// Brings events from somewhere else, such as a database, by `Host::publish`. It runs on every node, so the plugin
/// itself has to settle which node reads, and to keep how far that has read.
class SSE_PUBLIC Input : public Plugin {};

}  // namespace sse
