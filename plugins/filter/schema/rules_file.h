#pragma once

#include <string_view>
#include <vector>

#include "filter/schema/rule.h"
#include "sse/result.h"

namespace sse::schema {

/// Parses the text of `schema.file`. The error starts with a JSON Pointer to the mistake. [any]
Result<std::vector<Rule>> parseRules(std::string_view text);

}  // namespace sse::schema
