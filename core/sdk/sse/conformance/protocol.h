#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

namespace sse::conformance {

/// What a protocol plugin promises. Calls `handle`, or `answer` and its steps, from several threads at once, as the
/// node's loops do. The descriptor must have been found good; threads otherwise as of `checkLifecycle`.
void checkProtocol(Report& report, const Subject& subject);

}  // namespace sse::conformance
