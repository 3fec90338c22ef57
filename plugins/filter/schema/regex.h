#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "filter/schema/step_budget.h"
#include "sse/result.h"

namespace sse::schema {

/// Tests a valid UTF-8 string, and charges the work to the budget. [any]
using StringTest = std::function<bool(std::string_view, StepBudget&)>;

/// Returns a test that searches a string for `pattern` in linear time. It uses RE2 where possible, and otherwise a
/// RegexAutomaton. valijson's std::regex would need exponential time for some patterns. [any]
Result<StringTest> compileRegex(const std::string& pattern);

}  // namespace sse::schema
