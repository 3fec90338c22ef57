#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/form.h"
#include "sse/result.h"

namespace sse::http {

/// `text` with its percent escapes decoded; an escape that is not '%' and two hexadecimal digits is an error.
[[nodiscard]] Result<std::string> percentDecode(std::string_view text);

/// The same, with '+' as a space: for names and values of a query.
[[nodiscard]] Result<std::string> queryDecode(std::string_view text);

using sse::forEachParam;
using sse::formDecode;

/// A path segment as the name of a channel or a client: percentDecode, then base::checkName. "a%2Fb" is the name "a/b".
[[nodiscard]] Result<std::string> decodeName(std::string_view segment);

/// The decoded values of every parameter called `name`, in order. A bad escape in one of them, or in any name, is an
/// error.
[[nodiscard]] Result<std::vector<std::string>> params(std::string_view query, std::string_view name);

/// The first of `params`, none when there is none.
[[nodiscard]] Result<std::optional<std::string>> param(std::string_view query, std::string_view name);

/// Whether the query has `name=true`. Any other value is an error: somebody meant something by it.
[[nodiscard]] Result<bool> flag(std::string_view query, std::string_view name);

}  // namespace sse::http
