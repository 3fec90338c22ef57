#pragma once

#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::kafka {

/// Returns a key or value without its Schema Registry framing, which is a zero byte and a four-byte schema ID. Bytes
/// without that framing are returned unchanged. Fails if the framed data is not a JSON object or array.
/// `has_schema_header` means that the serializer has put the schema ID into a record header instead. [any]
Result<std::string_view> stripFraming(std::string_view bytes, bool has_schema_header = false);

/// Returns a string, integer or boolean field of a JSON key as text. `path` consists of names and array indexes,
/// as in `id`, `customer.id` or `0`. A name can contain dots, but a nested field takes precedence.
/// The key may have Schema Registry framing, or Kafka Connect's envelope of `schema` and `payload`. [any]
Result<std::string> keyField(std::string_view key, std::string_view path);

/// Returns a key that is a JSON string, integer or boolean as text. It may have Kafka Connect's envelope. [any]
Result<std::string> keyScalar(std::string_view key);

}  // namespace sse::kafka
