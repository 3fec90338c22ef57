#pragma once

#include <string>
#include <vector>

#include "filter/schema/compiled_schema.h"
#include "sse/result.h"

namespace sse::schema {

/// Appends the checks for a keyword that has no subschemas. Annotations such as `title` add none. Fails for an invalid
/// `value`, and for every keyword that would not be enforced. [any]
Result<void> compileValueKeyword(const std::string& keyword, const Json& value, std::vector<Check>& checks);

/// A check that valijson evaluates. [any]
Check libraryCheck(Json fragment, std::string problem, Check::Report report = Check::Report::Own);

}  // namespace sse::schema
