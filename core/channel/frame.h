#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The bytes of an event stream, WHATWG HTML 9.2.5 and 9.2.6: fields in the order id, event, data, retry, one space
/// after the colon, lines ended by LF.
namespace sse::channel {

/// Bytes that `writeBody` will write. [any]
std::size_t bodySize(std::string_view event, const std::optional<std::string_view>& data,
                     const std::optional<std::uint64_t>& retry_ms);

/// Writes the `event`, `data` and `retry` lines; line breaks in `data` (CR, LF, CRLF) begin another data line.
/// Gives the end. `event` has no line breaks. [any]
char* writeBody(char* out, std::string_view event, const std::optional<std::string_view>& data,
                const std::optional<std::uint64_t>& retry_ms);

/// Whether lines that `writeBody` wrote have data: a publisher may send a `retry` alone. [any]
bool hasData(std::string_view body);

/// The data of such lines, joined by LF. [any]
std::string dataOf(std::string_view body);

/// Lines for any bytes, from which `bytesOf` gets the same bytes back. Text is the data. If it has a CR, a comment
/// has a letter for each line break: `n` for LF, `r` for CR, `b` for both. Other bytes are an event named `base64`.
/// [any]
std::string bodyOfBytes(std::string_view bytes);
/// Reads up to the first empty line. [any]
std::string bytesOf(std::string_view body);

/// `payload` as one HTTP/1.1 chunk at the end of `out`. RFC 9112 7.1. [any]
void appendChunk(std::string& out, std::string_view payload);

/// Writes the size line of a chunk of `size` bytes so that it ends right before `end`; gives its first byte. Needs 18
/// bytes of room. [any]
char* writeChunkHeaderBackwards(char* end, std::size_t size);

}  // namespace sse::channel
