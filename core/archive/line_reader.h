#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::archive {

/// Reads the lines of an export file, and undoes what Windows and editors do to text: UTF-16, a byte order mark, CRLF,
/// and missing or extra line breaks at the end. It also skips the export command's own messages. The file's checksum
/// then shows whether the original was recovered.
/// Each object reads its file once. Used by one thread, on which it blocks.
class LineReader {
 public:
  /// Receives each line. Only the last line may lack its line feed. An error stops the reading.
  using Visitor = std::function<Result<void>(std::string_view line)>;

  /// `stream` must be seekable, and must outlive the reader.
  explicit LineReader(std::FILE* stream) : stream_(stream) {}

  Result<void> forEachLine(const Visitor& visit);

  /// Explains how the conversions found so far can damage a file, and what to do. Empty if there were none.
  [[nodiscard]] std::string conversionAdvice() const;

 private:
  enum class Encoding : std::uint8_t { Utf8, Utf8WithMark, Utf16Little, Utf16Big };

  [[nodiscard]] bool isUtf16() const { return encoding_ == Encoding::Utf16Little || encoding_ == Encoding::Utf16Big; }
  /// Sets `encoding_` from the first block of the file, and returns that block without its byte order mark.
  std::string_view detectEncoding(std::string_view block);
  void appendUtf16(std::string_view block, std::string& text);
  Result<void> visitLine(std::string_view line, const Visitor& visit);

  std::FILE* stream_;
  Encoding encoding_ = Encoding::Utf8;
  char32_t high_surrogate_ = 0;  ///< the first half of a surrogate pair, which can span two blocks
  std::string last_message_;
  bool has_data_ = false;  ///< whether any line was not a message
  bool has_crlf_ = false;
  bool has_trailer_ = false;
};

}  // namespace sse::archive
