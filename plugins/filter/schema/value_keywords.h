#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "filter/schema/compiled_schema.h"
#include "sse/result.h"

namespace sse::schema {

/// Appends the checks for a keyword of `schema` that has no subschemas. Annotations such as `title` add none. Fails for
/// an invalid value, and for every keyword that would not be enforced. [any]
Result<void> compileValueKeyword(const Json& schema, const std::string& keyword, std::vector<Check>& checks);

/// Reads the value of a keyword such as `maxItems`, which may be written as 2 or 2.0. [any]
Result<std::size_t> readCount(const Json& value);

/// A check that valijson evaluates. [any]
Check libraryCheck(Json fragment, std::string problem, Check::Report report = Check::Report::Own);

}  // namespace sse::schema
