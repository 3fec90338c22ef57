#pragma once

#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::http {

/// Returns true if `text` needs `toUtf8`, because a charset is specified or the text may start with a byte order mark.
/// Examines only the first byte.
[[nodiscard]] inline bool needsConversion(std::string_view text, std::string_view charset) {
  return !charset.empty() || (!text.empty() && static_cast<unsigned char>(text.front()) >= 0xEF);
}

/// Converts `text` to UTF-8 and removes any byte order mark, which takes precedence over `charset`. `charset` is an
/// iconv name, or empty for UTF-8. Valid UTF-8 is left unchanged if the declared charset is 8-bit or unknown, because
/// clients often declare a charset that they do not use.
///
/// Returns Code::Unsupported for other text in an unknown charset, and Code::InvalidArgument if decoding fails. If no
/// charset is declared or detected, the text is not validated.
[[nodiscard]] Result<std::string> toUtf8(std::string_view text, std::string_view charset);

}  // namespace sse::http
