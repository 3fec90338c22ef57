#pragma once

#include <string_view>
#include <vector>

#include "filter/schema/rule.h"
#include "sse/result.h"

namespace sse::schema {

/// Parses the text of `schema.file`. The error has one line for each mistake, which starts with its JSON Pointer. [any]
Result<std::vector<Rule>> parseRules(std::string_view text);

}  // namespace sse::schema
