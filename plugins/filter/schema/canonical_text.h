#pragma once

#include <cstddef>
#include <string>

#include "filter/schema/strict_json.h"

namespace sse::schema {

/// Returns text that is the same for two values exactly if they are equal, with numbers compared as doubles. It stops
/// early once the text is longer than `max_bytes`, so comparing a large value with a short constant is cheap. [any]
std::string canonicalText(const Json& value, std::size_t max_bytes = std::string::npos);

}  // namespace sse::schema
