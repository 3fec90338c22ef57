#include "input/kafka/record_format.h"

#include <cstddef>

#include <nlohmann/json.hpp>

#include "sse/units.h"

namespace sse::kafka {
namespace {

/// Scalars do not count, because a short Avro record can look like one: the integer 25 is encoded as `2`.
bool isJsonContainer(std::string_view bytes) {
  const auto start = bytes.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || (bytes[start] != '{' && bytes[start] != '[')) return false;
  return nlohmann::json::accept(bytes);
}

bool isEnvelope(const nlohmann::json& key) {
  return key.size() == 2 && key.contains("schema") && key.contains("payload");
}

/// Returns the member of an object or the element of an array, or null.
const nlohmann::json* findChild(const nlohmann::json& parent, std::string_view name) {
  if (parent.is_array()) {
    const auto index = parseNumber<std::size_t>(name);
    return index && *index < parent.size() ? &parent[*index] : nullptr;
  }
  const auto member = parent.find(std::string(name));
  return member == parent.end() ? nullptr : &*member;
}

/// Tries each dot as a separator first, and then as a part of a name. Visits each value of the key at most once.
const nlohmann::json* findField(const nlohmann::json& parent, std::string_view path) {
  for (auto dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
    const auto* child = findChild(parent, path.substr(0, dot));
    if (child == nullptr) continue;
    if (const auto* field = findField(*child, path.substr(dot + 1))) return field;
  }
  return findChild(parent, path);
}

/// The error is the end of a sentence about the value.
Result<std::string> scalarText(const nlohmann::json& value) {
  // Other numbers are rounded by the parser, so two different keys could result in the same text.
  if (value.is_number_integer() || value.is_boolean()) return value.dump();
  if (!value.is_string()) return invalid("is not a string, a 64-bit integer or a boolean");
  auto text = value.get<std::string>();
  if (text.empty()) return invalid("is empty");
  return text;
}

}  // namespace

Result<std::string_view> stripFraming(std::string_view bytes, bool has_schema_header) {
  constexpr std::size_t kFramingBytes = 5;
  const bool is_framed = bytes.size() >= kFramingBytes && bytes.front() == '\0';
  if (!is_framed && !has_schema_header) return bytes;
  if (is_framed) bytes.remove_prefix(kFramingBytes);
  if (isJsonContainer(bytes)) return bytes;
  return invalid(
      "expected a JSON object or array, got other data with a Schema Registry ID, probably Avro or Protobuf; "
      "produce the topic with a JSON serializer or converter");
}

Result<std::string> keyField(std::string_view key, std::string_view path) {
  const auto unframed = stripFraming(key);
  if (!unframed) return invalid("key: " + unframed.error().text);
  const auto failure = [path](const std::string& problem) {
    return invalid("kafka.channel: expected a JSON key with the field " + std::string(path) + ", but " + problem);
  };
  const auto document = nlohmann::json::parse(*unframed, nullptr, false);
  if (!document.is_structured()) return failure("the key is not a JSON object or array");
  const bool is_wrapped = isEnvelope(document) && document["payload"].is_structured();
  const auto* field = findField(is_wrapped ? document["payload"] : document, path);
  // A template can also refer to the envelope's own fields, unless the payload is an object.
  if (field == nullptr && is_wrapped && document["payload"].is_array()) field = findField(document, path);
  if (field == nullptr && path.find('[') != std::string_view::npos) {
    return failure("the field is missing; for an array element, write .N instead of [N], as in {key.items.0.id}");
  }
  if (field == nullptr) return failure("the field is missing");
  auto text = scalarText(*field);
  if (!text) return failure("the field " + text.error().text);
  return text;
}

Result<std::string> keyScalar(std::string_view key) {
  const auto failure = [](const std::string& problem) {
    return invalid("kafka.channel: expected a JSON scalar for {json:key}, but the key " + problem);
  };
  // The parser would stop at a zero byte. A scalar with Schema Registry framing cannot be distinguished from Avro.
  if (key.find('\0') != std::string_view::npos) return failure("is binary or has a Schema Registry ID");
  const auto document = nlohmann::json::parse(key, nullptr, false);
  if (document.is_discarded()) return failure("is not JSON; use {key} for plain text");
  auto text = scalarText(isEnvelope(document) ? document["payload"] : document);
  if (!text) return failure(text.error().text);
  return text;
}

}  // namespace sse::kafka
