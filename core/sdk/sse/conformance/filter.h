#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

namespace sse::conformance {

/// Checks a filter with unusual events of every type, and with variations of Subject::samples.
/// The descriptor must be valid. The calling thread is the control thread.
void checkFilter(Report& report, const Subject& subject);

}  // namespace sse::conformance
