#include "api/json_text.h"

#include <nlohmann/json.hpp>

namespace sse::api {

std::string jsonText(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string jsonString(std::string_view text) { return jsonText(text); }

}  // namespace sse::api
