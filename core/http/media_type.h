#pragma once

#include <cstdint>
#include <string_view>

namespace sse::http {

enum class MediaType : std::uint8_t {
  None,         ///< the header is missing or empty
  Json,         ///< application/json
  Text,         ///< text/plain
  Ndjson,       ///< application/x-ndjson and its other names
  Form,         ///< application/x-www-form-urlencoded; also what curl and other clients say unless told otherwise
  Multipart,    ///< multipart/form-data
  Html,         ///< text/html, and the type of Turbo Streams
  EventStream,  ///< text/event-stream
  Other,
};

/// What a Content-Type says, its parameters left aside.
[[nodiscard]] MediaType mediaType(std::string_view content_type);

/// The charset that a Content-Type names, as a view into it. Empty: none, or UTF-8.
[[nodiscard]] std::string_view charsetOf(std::string_view content_type);

/// The first coding in a Content-Encoding that changes bytes, such as gzip, as a view into it. Empty: none. What is no
/// coding at all, such as utf-8, is passed over.
[[nodiscard]] std::string_view codingOf(std::string_view content_encoding);

/// Whether an Accept-Encoding names gzip, and not with `q=0`.
[[nodiscard]] bool acceptsGzip(std::string_view accept_encoding);

}  // namespace sse::http
