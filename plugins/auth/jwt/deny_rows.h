#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::jwt {

/// One row of `jwt.deny_file`.
struct DenyRow {
  using Time = std::chrono::system_clock::time_point;

  std::string identity;
  Time issued_before = Time::max();  ///< the row applies only to tokens issued before this time
  Time until = Time::max();          ///< the row applies only before this time
};

/// Parses the text of a deny file, and calls `add` for each row. If `add` returns false, parsing stops with an error.
/// The text is a JSON array, so a partly written file is always invalid. No JSON document is built in memory. Errors
/// name the line or the row. [any]
Result<void> readDenyRows(std::string_view text, const std::function<bool(const DenyRow&)>& add);

}  // namespace sse::jwt
