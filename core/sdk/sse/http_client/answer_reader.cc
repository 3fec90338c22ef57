#include "sse/http_client/answer_reader.h"

#include <algorithm>
#include <charconv>

#include "sse/header.h"

namespace sse::http_client {
namespace {

constexpr std::size_t kMaxLine = 1024;

Error tooLarge(const char* what, std::size_t limit) {
  return {Code::TooLarge, std::string(what) + ": expected at most " + std::to_string(limit) + " bytes"};
}

/// Returns an error that quotes the server's bytes, shortened and sanitized for a log line.
Error unexpected(const char* expected, std::string_view got) {
  std::string shown(got.substr(0, 60));
  std::replace_if(shown.begin(), shown.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return invalid(std::string(expected) + ", got \"" + shown + '"');
}

/// Returns nullopt unless all of `text` is an unsigned integer.
std::optional<std::uint64_t> numberOf(std::string_view text, int base) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

/// Parses the status line `HTTP/1.x NNN …`. Returns nullopt if it is malformed.
std::optional<int> statusOf(std::string_view line) {
  if (line.size() < 12 || !line.starts_with("HTTP/1.") || line[8] != ' ' || (line.size() > 12 && line[12] != ' ')) {
    return std::nullopt;
  }
  const auto status = numberOf(line.substr(9, 3), 10);
  if (!status || *status < 100 || *status > 599) return std::nullopt;
  return static_cast<int>(*status);
}

std::string_view withoutSpaceAround(std::string_view text) {
  constexpr std::string_view kSpace = " \t";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

/// Parses CRLF-terminated header lines. A line that starts with white space continues the previous one (RFC 9112 5.2).
/// Other lines without a colon are skipped.
HttpHeaders headersOf(std::string_view text) {
  HttpHeaders headers;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find("\r\n"));
    text.remove_prefix(std::min(line.size() + 2, text.size()));
    const auto colon = line.find(':');
    if (line.starts_with(' ') || line.starts_with('\t')) {
      if (!headers.empty()) headers.back().second.append(" ").append(withoutSpaceAround(line));
    } else if (colon != std::string_view::npos) {
      headers.emplace_back(withoutSpaceAround(line.substr(0, colon)), withoutSpaceAround(line.substr(colon + 1)));
    }
  }
  return headers;
}

}  // namespace

Result<std::optional<HttpAnswer>> AnswerReader::take(std::string_view bytes) {
  begun_ = begun_ || !bytes.empty();
  rest_ += bytes;
  for (;;) {
    const auto more = step();
    if (!more.ok()) return more.error();
    if (whole_) {
      // Bytes after the response belong to no request, so they make the connection unusable.
      reusable_ = reusable_ && rest_.empty();
      return std::optional(std::move(answer_));
    }
    if (!*more) return std::optional<HttpAnswer>();
  }
}

Result<HttpAnswer> AnswerReader::end() {
  if (part_ == Part::UntilEnd) return std::move(answer_);
  return Error{Code::Unavailable,
               begun_ ? "the response was truncated" : "the connection was closed without a response"};
}

/// Parses the next part of the response. Returns false if it needs more input.
Result<bool> AnswerReader::step() {
  switch (part_) {
    case Part::Head: return readHead();
    case Part::Length:
    case Part::UntilEnd:
    case Part::Chunk: return moveBody();
    case Part::ChunkSize: return readChunkSize();
    case Part::ChunkEnd: return readChunkEnd();
    case Part::Trailer: return readTrailer();
  }
  return false;
}

Result<bool> AnswerReader::readHead() {
  const auto end = rest_.find("\r\n\r\n");
  // The last three bytes may be an incomplete terminator, which does not count toward the limit.
  if (std::min(end, rest_.size() - std::min<std::size_t>(rest_.size(), 3)) > kMaxHead) {
    return tooLarge("response headers", kMaxHead);
  }
  if (end == std::string::npos) return false;
  const std::string head = rest_.substr(0, end + 2);
  const std::string_view first = std::string_view(head).substr(0, head.find("\r\n"));
  const auto status = statusOf(first);
  if (!status) return unexpected("expected an HTTP/1.1 response", first);
  rest_.erase(0, end + 4);
  if (*status < 200) return true;
  answer_.status = *status;
  answer_.headers = headersOf(std::string_view(head).substr(first.size() + 2));
  const auto closes = lowered(answer_.header("Connection")).find("close") != std::string::npos;
  reusable_ = head.starts_with("HTTP/1.1") && !closes;
  return beginBody();
}

/// Determines how the body is delimited (RFC 9112 6.3).
Result<bool> AnswerReader::beginBody() {
  const auto coding = answer_.header("Transfer-Encoding");
  const auto length = answer_.header("Content-Length");
  part_ = Part::Length;
  if (head_only_ || answer_.status == 204 || answer_.status == 304) return true;
  if (!coding.empty()) {
    // If both headers are present, the server and a proxy may disagree about where the response ends.
    reusable_ = reusable_ && length.empty();
    part_ = Part::ChunkSize;
    if (!sameWithoutCase(coding, "chunked")) return unexpected("transfer-encoding: expected chunked", coding);
    return true;
  }
  if (!length.empty()) return beginLength(length);
  reusable_ = false;
  part_ = Part::UntilEnd;
  return true;
}

/// Parses Content-Length, which may list the same value several times (RFC 9112 6.3).
Result<bool> AnswerReader::beginLength(const std::string& text) {
  const auto first = text.substr(0, text.find(','));
  const auto length = numberOf(first, 10);
  std::string repeated = first;
  while (repeated.size() < text.size()) repeated += ", " + first;
  if (!length || repeated != text) return unexpected("content-length: expected a whole number", text);
  if (*length > largest_) return tooLarge("response", largest_);
  left_ = *length;
  return true;
}

/// Returns the next line without its CRLF, or nullopt if it is incomplete. The line stays in `rest_`.
Result<std::optional<std::string_view>> AnswerReader::line() const {
  const auto end = rest_.find("\r\n");
  const auto size = end == std::string::npos ? rest_.size() - (rest_.ends_with('\r') ? 1 : 0) : end;
  if (size > kMaxLine) return tooLarge("response line", kMaxLine);
  if (end == std::string::npos) return std::optional<std::string_view>();
  return std::optional(std::string_view(rest_).substr(0, end));
}

Result<bool> AnswerReader::readChunkSize() {
  const auto text = line();
  if (!text.ok()) return text.error();
  if (!*text) return false;
  const auto size = numberOf(withoutSpaceAround((*text)->substr(0, (*text)->find(';'))), 16);
  if (!size) return unexpected("expected the size of a chunk", **text);
  if (*size > largest_) return tooLarge("response", largest_);
  rest_.erase(0, (*text)->size() + 2);
  left_ = *size;
  part_ = *size == 0 ? Part::Trailer : Part::Chunk;
  return true;
}

Result<bool> AnswerReader::readChunkEnd() {
  if (rest_.size() < 2) return false;
  if (!rest_.starts_with("\r\n")) return unexpected("expected the end of a chunk", rest_);
  rest_.erase(0, 2);
  part_ = Part::ChunkSize;
  return true;
}

Result<bool> AnswerReader::readTrailer() {
  const auto text = line();
  if (!text.ok()) return text.error();
  if (!*text) return false;
  whole_ = (*text)->empty();
  rest_.erase(0, (*text)->size() + 2);
  return true;
}

Result<bool> AnswerReader::moveBody() {
  const auto taken = part_ == Part::UntilEnd ? rest_.size() : std::min<std::uint64_t>(left_, rest_.size());
  answer_.body.append(rest_, 0, taken);
  rest_.erase(0, taken);
  if (answer_.body.size() > largest_) return tooLarge("response", largest_);
  if (part_ == Part::UntilEnd) return false;
  left_ -= taken;
  if (left_ > 0) return false;
  whole_ = part_ == Part::Length;
  part_ = Part::ChunkEnd;
  return true;
}

}  // namespace sse::http_client
