#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

namespace sse::conformance {

/// Checks that an input neither loses, duplicates nor reorders events. Without Subject::produce, all checks are
/// skipped. The descriptor must be valid. The calling thread is the control thread.
void checkInput(Report& report, const Subject& subject);

}  // namespace sse::conformance
