#pragma once

#include <string_view>

#include "sse/result.h"

namespace sse::base {

/// Whether `name` (decoded) may name a channel or a client: 1 to 256 bytes of UTF-8 without control characters.
[[nodiscard]] Result<void> checkName(std::string_view name);

}  // namespace sse::base
