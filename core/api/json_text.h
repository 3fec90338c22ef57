#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace sse::api {

/// Serializes JSON on one line. Replaces invalid UTF-8, which channel names may contain. [any]
[[nodiscard]] std::string jsonText(const nlohmann::json& json);

/// Like `jsonText`, for a single string. The result includes the quotes. [any]
[[nodiscard]] std::string jsonString(std::string_view text);

}  // namespace sse::api
