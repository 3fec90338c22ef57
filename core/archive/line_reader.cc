#include "archive/line_reader.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include "archive/file_format.h"
#include "base/utf8.h"

namespace sse::archive {
namespace {

constexpr std::size_t kLineBlockBytes = std::size_t{256} << 10U;
constexpr char32_t kHighSurrogates = 0xD800;
constexpr char32_t kLowSurrogates = 0xDC00;
constexpr char32_t kSurrogateMask = 0xFC00;
constexpr char32_t kReplacementCharacter = 0xFFFD;

Error unreadableFile() { return {Code::System, std::string("cannot be read: ") + std::strerror(errno)}; }

/// Whether `sse-cluster export` wrote `line` to standard error. A terminal, as in `docker exec -t`, mixes such lines
/// into the data.
bool isExportMessage(std::string_view line) {
  return line.starts_with("export: ") || line.starts_with("waiting: ") || line.starts_with("--insecure: ");
}

}  // namespace

Result<void> LineReader::forEachLine(const Visitor& visit) {
  if (std::fseek(stream_, 0, SEEK_SET) != 0) return unreadableFile();
  std::string bytes(kLineBlockBytes, '\0');
  std::string text;
  for (bool is_first = true; std::feof(stream_) == 0; is_first = false) {
    const auto searched = text.size();
    if (searched > kMaxLineBytes) return invalid("expected a file written by sse-cluster export, got an endless line");
    std::string_view block(bytes.data(), std::fread(bytes.data(), 1, bytes.size(), stream_));
    if (std::ferror(stream_) != 0) return unreadableFile();
    if (is_first) block = detectEncoding(block);
    if (isUtf16()) {
      appendUtf16(block, text);
    } else {
      text.append(block);
    }
    std::size_t start = 0;
    for (auto end = text.find('\n', searched); end != std::string::npos; end = text.find('\n', start)) {
      const auto line = std::string_view(text).substr(start, end + 1 - start);
      if (auto visited = visitLine(line, visit); !visited) return visited;
      start = end + 1;
    }
    text.erase(0, start);
  }
  // If the export failed before it wrote any data, the visitor's error quotes the reason.
  if (!has_data_ && !last_message_.empty()) return visit(last_message_);
  return text.empty() ? Result<void>() : visitLine(text, visit);
}

std::string LineReader::conversionAdvice() const {
  if (isUtf16()) {
    return "the file is in UTF-16, as written by > in Windows PowerShell, which also garbles non-ASCII text; to undo "
           "that, run iconv -f UTF-16 -t CP437 on it, with the code page that chcp shows on that machine";
  }
  if (!has_crlf_ && encoding_ == Encoding::Utf8) return "";
  return std::string("the file has ") + (has_crlf_ ? "CRLF line endings" : "a byte order mark") +
         ", so PowerShell, an editor or a terminal has rewritten it; use the original, or export to a named file and "
         "copy it in binary mode";
}

std::string_view LineReader::detectEncoding(std::string_view block) {
  using namespace std::string_view_literals;
  for (const auto& [mark, encoding] : {std::pair{"\xEF\xBB\xBF"sv, Encoding::Utf8WithMark},
                                       {"\xFF\xFE"sv, Encoding::Utf16Little},
                                       {"\xFE\xFF"sv, Encoding::Utf16Big}}) {
    if (!block.starts_with(mark)) continue;
    encoding_ = encoding;
    return block.substr(mark.size());
  }
  if (block.starts_with("{\0"sv)) encoding_ = Encoding::Utf16Little;
  if (block.starts_with("\0{"sv)) encoding_ = Encoding::Utf16Big;
  return block;
}

/// Malformed UTF-16 needs no error of its own, because the checksum detects any change to the text.
void LineReader::appendUtf16(std::string_view block, std::string& text) {
  for (std::size_t at = 0; at + 1 < block.size(); at += 2) {
    const char32_t first = static_cast<unsigned char>(block[at]);
    const char32_t second = static_cast<unsigned char>(block[at + 1]);
    const char32_t unit = encoding_ == Encoding::Utf16Big ? (first << 8U) | second : (second << 8U) | first;
    const char32_t high = std::exchange(high_surrogate_, 0);
    if ((unit & kSurrogateMask) == kHighSurrogates) {
      high_surrogate_ = unit;
    } else if ((unit & kSurrogateMask) != kLowSurrogates) {
      base::appendUtf8(text, unit);
    } else if (high == 0) {
      base::appendUtf8(text, kReplacementCharacter);
    } else {
      base::appendUtf8(text, 0x10000U + ((high - kHighSurrogates) << 10U) + (unit - kLowSurrogates));
    }
  }
}

Result<void> LineReader::visitLine(std::string_view line, const Visitor& visit) {
  const auto content = line.substr(0, line.find_last_not_of("\r\n") + 1);
  if (isExportMessage(content)) {
    last_message_ = content;
    return {};
  }
  has_data_ = true;
  if (has_trailer_ && content.empty()) return {};
  has_trailer_ = content.starts_with(R"({"type":"trailer",)") && content.ends_with('}');
  const bool ends_with_crlf = line.ends_with("\r\n");
  has_crlf_ = has_crlf_ || ends_with_crlf;
  return ends_with_crlf || has_trailer_ ? visit(std::string(content) + '\n') : visit(line);
}

}  // namespace sse::archive
