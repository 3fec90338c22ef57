#pragma once

#include <string_view>

#include "sse/result.h"

namespace sse::base {

/// Checks that the decoded `name` is a valid channel name or client ID: 1 to 256 bytes of UTF-8 without control
/// characters.
[[nodiscard]] Result<void> checkName(std::string_view name);

}  // namespace sse::base
