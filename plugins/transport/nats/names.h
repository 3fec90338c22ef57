#pragma once

#include <string>
#include <string_view>

namespace sse::nats {

/// Escapes `text` for use in a subject. Valid characters are kept, so that other programs can address most channels by
/// name. Any other byte becomes `=` and two hexadecimal digits:
/// `orders.42` → `orders.42`, `a b` → `a=20b`, `.a` → `=2Ea`.
std::string subjectPart(std::string_view text);
/// Escapes `text` for use in a header. Unlike `subjectPart`, it never escapes dots.
std::string headerPart(std::string_view text);
/// Reverses `subjectPart` or `headerPart`. Invalid escape sequences are left unchanged.
std::string textOf(std::string_view part);

std::string hexOf(std::string_view bytes);
/// Reverses `hexOf`. Returns an empty string if `digits` is not valid hexadecimal.
std::string bytesOf(std::string_view digits);

}  // namespace sse::nats
