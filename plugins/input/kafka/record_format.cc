#include "input/kafka/record_format.h"

#include <algorithm>
#include <cstddef>

#include <nlohmann/json.hpp>

namespace sse::kafka {
namespace {

/// Scalars do not count, because a short Avro record can look like one: the integer 25 is encoded as `2`.
bool isJsonContainer(std::string_view bytes) {
  const auto start = bytes.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || (bytes[start] != '{' && bytes[start] != '[')) return false;
  return nlohmann::json::accept(bytes);
}

bool isEnvelope(const nlohmann::json& key) {
  return key.size() == 2 && key.contains("schema") && key.contains("payload") && key["payload"].is_object();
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
  if (!document.is_object()) return failure("the key is not a JSON object");
  const auto* field = isEnvelope(document) ? &document["payload"] : &document;
  for (std::size_t start = 0; start <= path.size();) {
    const auto end = std::min(path.find('.', start), path.size());
    const auto member = field->find(std::string(path.substr(start, end - start)));
    if (member == field->end()) return failure("the field is missing");
    field = &*member;
    start = end + 1;
  }
  // Other numbers are rounded by the parser, so two different keys could result in the same text.
  if (field->is_number_integer() || field->is_boolean()) return field->dump();
  if (!field->is_string()) return failure("the field is not a string, a 64-bit integer or a boolean");
  auto value = field->get<std::string>();
  if (value.empty()) return failure("the field is empty");
  return value;
}

}  // namespace sse::kafka
