#pragma once

#include "filter/schema/compiled_schema.h"
#include "sse/result.h"

namespace sse::schema {

/// Translates a JSON Schema into checks. It fails for any dialect, keyword or reference that would not be enforced, and
/// never reads another document. The error lists all problems. [any]
Result<CompiledSchema> compileSchema(const Json& schema);

}  // namespace sse::schema
