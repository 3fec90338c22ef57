#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::publish {

/// Splits a streamed request body into events. A *block* is a group of SSE lines that ends with a blank line. Lines and
/// blocks are split at the same offsets regardless of how the bytes arrive. Owned by one Writer and used on its thread.
/// Performs no I/O.
class BodyCutter {
 public:
  enum class Kind : std::uint8_t {
    Text,    ///< plain text: whatever has arrived is one event, split at a character boundary
    Lines,   ///< NDJSON: each non-blank line is one event
    Blocks,  ///< text/event-stream: the `event` and `data` fields of each block are one event
  };
  /// A prefix of the input that has been parsed. The views are valid until the next call to `cut`, and only as long as
  /// the input is.
  struct Cut {
    std::size_t size = 0;                       ///< bytes consumed, or 0 if more input is needed
    std::optional<std::string_view> data = {};  ///< nullopt if the consumed bytes contain no event
    std::string_view event = {};
  };

  /// `most` is the maximum size of one event, in bytes.
  BodyCutter(Kind kind, std::size_t most) : kind_(kind), limit_(most) {}

  /// Parses the next event from `bytes`, which must begin where the previous cut ended. `first` is true at the start of
  /// the body, and `last` is true if no more input will follow.
  ///
  /// Returns Code::TooLarge for a line or block that exceeds the maximum size. Returns Code::InvalidArgument for
  /// invalid UTF-8, for an invalid or reserved event name, and for blocks that show that the upstream server failed:
  /// bare JSON, an `error:` line, or a final block with truncated JSON.
  Result<Cut> cut(std::string_view bytes, bool first, bool last);

 private:
  [[nodiscard]] Result<Cut> cutText(std::string_view bytes, bool last) const;
  [[nodiscard]] std::size_t endOf(std::string_view bytes);
  Result<Cut> readBlock(std::string_view block);

  const Kind kind_;
  const std::size_t limit_;
  std::size_t searched_ = 0;  ///< input bytes already searched without finding the end of a line or block
  std::string data_;
};

}  // namespace sse::publish
