#pragma once

#include <string>
#include <string_view>

#include "http/publish_body.h"

namespace sse::http {

/// Returns true if `text` is a form (application/x-www-form-urlencoded) with a `data` field, even an empty one.
[[nodiscard]] bool isPublishForm(std::string_view text);

/// Returns true if `text` looks like a form, such as `price=12&unit=EUR`. Intended for text that has no `data` field.
[[nodiscard]] bool isOtherForm(std::string_view text);

/// Parses the form fields `data`, `event`, `id` and `retry`. An empty field is treated as absent, and a duplicate is an
/// error. Values are decoded using the charset in the `_charset_` field, which browsers fill in, or else `charset`
/// (UTF-8 if empty). The result's `data` points into `kept`.
[[nodiscard]] Result<PublishBody> scanForm(std::string_view text, std::string_view charset, std::string& kept);

/// Like `scanForm`, for multipart/form-data (RFC 7578). The content of an uploaded file is used as the field's text.
[[nodiscard]] Result<PublishBody> scanMultipart(std::string_view text, std::string_view charset, std::string& kept);

}  // namespace sse::http
