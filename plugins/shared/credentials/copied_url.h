#pragma once

#include <initializer_list>
#include <string_view>

namespace sse::credentials {

/// Ends the error for a URL that still has other text around it after `unwrapUrl`.
inline constexpr const char* kRemoveWrapper = "; remove the quotes, variable name or command around the URL";

/// Returns a connection string without what people copy along with it: white space, a byte order mark, quotes, and
/// either `[export] NAME=` or one of `commands`, such as "psql". A command with further arguments is not removed,
/// because those could change how to connect. The result is a part of `text`. [any]
std::string_view unwrapUrl(std::string_view text, std::initializer_list<std::string_view> commands);

}  // namespace sse::credentials
