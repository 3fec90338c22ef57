#include "auth/jwt/json_object.h"

#include <cstddef>

namespace sse::jwt {
namespace {

constexpr int kMaxDepth = 16;

/// Counts the members of all objects in the JSON `text`. Returns nullopt if it is nested deeper than kMaxDepth.
std::optional<std::size_t> membersInText(std::string_view text) {
  std::size_t members = 0;
  int depth = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quoted) {
      if (c == '\\') ++i;
      if (c == '"') quoted = false;
      continue;
    }
    if (c == '"') quoted = true;
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (c == ':') ++members;
    if (depth > kMaxDepth) return std::nullopt;
  }
  return members;
}

std::size_t membersInValue(const nlohmann::json& value) {
  if (!value.is_structured()) return 0;
  std::size_t members = value.is_object() ? value.size() : 0;
  for (const auto& child : value) members += membersInValue(child);
  return members;
}

}  // namespace

std::optional<nlohmann::json> parseObject(std::string_view text) {
  // nlohmann takes a zero byte for the end of the text and passes over the rest.
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  const auto members = membersInText(text);
  if (!members) return std::nullopt;
  auto object = nlohmann::json::parse(text.begin(), text.end(), nullptr, false);
  // nlohmann silently keeps only the last of two members with the same name, so a duplicate shows as a missing member.
  if (!object.is_object() || membersInValue(object) != *members) return std::nullopt;
  return object;
}

std::optional<std::string> stringMember(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_string()) return std::nullopt;
  return found->get<std::string>();
}

}  // namespace sse::jwt
