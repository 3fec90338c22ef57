#pragma once

#include <string>
#include <string_view>

namespace sse::nats {

/// A text as a part of a subject. What may stand in a subject stays as it is, so that other programs can name most
/// channels; the rest is `=` and two hexadecimal digits: `orders.42` → `orders.42`, `a b` → `a=20b`, `.a` → `=2Ea`.
std::string subjectPart(std::string_view text);
/// A text as a header has it: the same, but for dots.
std::string headerPart(std::string_view text);
/// The text that `part` stands for. What is no such code stays as it is.
std::string textOf(std::string_view part);

std::string hexOf(std::string_view bytes);
/// The bytes that `hexOf` was given. Empty if `digits` is no such text.
std::string bytesOf(std::string_view digits);

}  // namespace sse::nats
