#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

namespace sse::conformance {

/// Checks the contract of a protocol plugin. Calls `handle`, or `answer` and its steps, from several threads at once,
/// as the node's loops do. Otherwise it uses threads as `checkLifecycle` does. The descriptor must have passed its
/// checks.
void checkProtocol(Report& report, const Subject& subject);

}  // namespace sse::conformance
