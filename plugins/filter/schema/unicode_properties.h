#pragma once

#include <string>

namespace sse::schema {

/// Translates JavaScript's `\p{name}`, or `\P{name}` if `negated`, to what RE2 expects between square brackets. An
/// unknown name is passed on for RE2 to reject. [any]
std::string unicodeProperty(const std::string& name, bool negated);

/// RE2's escape sequence for a character, such as `\x{e9}`. [any]
std::string escapedCodePoint(unsigned code);

}  // namespace sse::schema
