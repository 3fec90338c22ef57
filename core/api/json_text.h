#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace sse::api {

/// JSON on one line. Bytes that are no UTF-8 are replaced, as names of channels may hold them. [any]
[[nodiscard]] std::string jsonText(const nlohmann::json& json);

/// The same for one string, with its quotes. [any]
[[nodiscard]] std::string jsonString(std::string_view text);

}  // namespace sse::api
