#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// Text helpers of the conformance suite. [any]
namespace sse::conformance {

/// Returns random lowercase letters, for names that must not collide with earlier test data in the plugin's storage.
std::string randomLetters(std::size_t count);

bool isValidUtf8(std::string_view text);

/// Whether the text is at most 256 bytes of UTF-8 without control characters, as channel and event names must be.
bool isValidName(std::string_view text);

}  // namespace sse::conformance
