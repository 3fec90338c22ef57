#pragma once

#include <vector>

#include "filter/schema/compiled_schema.h"

namespace sse::schema {

/// Indexes the branches of each UnionTest by their tags, so that validation can skip those that cannot match. [any]
void indexUnions(std::vector<Subschema>& subschemas);

}  // namespace sse::schema
