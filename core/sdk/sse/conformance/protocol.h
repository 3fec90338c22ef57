#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

namespace sse::conformance {

/// Checks the contract of a protocol plugin. Like the node's event loops, it sends requests from several threads at
/// once. They go to Protocol::handle or to ChannelProtocol::answer, which returns *steps*: operations for the node to
/// perform (see sse/channel_protocol.h). The calling thread is the control thread. The plugin's descriptor must be
/// valid.
void checkProtocol(Report& report, const Subject& subject);

}  // namespace sse::conformance
