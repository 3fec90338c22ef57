#pragma once

#include "sse/plugin.h"

namespace sse {

/// A plugin that imports events from an external source, such as a database, via `Host::publish`. It runs on every
/// node, so the plugin itself must decide which node reads, and must store the read position.
class SSE_PUBLIC Input : public Plugin {};

}  // namespace sse
