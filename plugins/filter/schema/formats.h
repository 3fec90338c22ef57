#pragma once

#include <string>
#include <vector>

#include "filter/schema/compiled_schema.h"

namespace sse::schema {

/// Appends the check for a `format`, unless it allows every value, as `password` does. Returns false if the format is
/// unknown. [any]
bool compileFormat(const std::string& name, std::vector<Check>& checks);

}  // namespace sse::schema
