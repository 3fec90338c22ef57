#include "publish/body_cutter.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/utf8.h"
#include "publish/publication.h"

namespace sse::publish {
namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr const char* kNoUtf8 = "body: expected UTF-8";

bool isBreak(char c) { return c == '\r' || c == '\n'; }

/// Returns the size of the longest prefix of `text` that consists of complete UTF-8 characters.
std::size_t wholeCharacters(std::string_view text) {
  std::size_t size = 0;
  while (size < text.size()) {
    const std::size_t next = static_cast<unsigned char>(text[size]) < 0x80 ? 1 : base::utf8Character(text.substr(size));
    if (next == 0) break;
    size += next;
  }
  return size;
}

/// Detects the lines that LLM servers send when they fail mid-stream, which an `EventSource` would ignore.
bool isErrorLine(std::string_view line) {
  return line.starts_with("error:") || line.starts_with('{') || line.starts_with("[{") || line == "[";
}

/// Finds the first syntax error without building a document, which would take many times the memory of its text.
struct SyntaxCheck : nlohmann::detail::json_sax_acceptor<nlohmann::json> {
  std::size_t error_at = 0;

  // The name belongs to the library's SAX interface. sax_parse is a template, so the method need not be virtual.
  // NOLINTNEXTLINE(readability-identifier-naming,bugprone-derived-method-shadowing-base-method)
  bool parse_error(std::size_t position, const std::string& /*token*/, const nlohmann::json::exception& /*error*/) {
    error_at = position;
    return false;
  }
};

/// Returns true for truncated JSON such as `{"text":"lo wo`, but false for `[DONE]`, which cannot become valid JSON.
bool isUnfinishedJson(std::string_view data) {
  if (!data.starts_with('{') && !data.starts_with('[')) return false;
  SyntaxCheck check;
  return !nlohmann::json::sax_parse(data, &check) && check.error_at > data.size();
}

Error brokenStream(const char* what, std::string_view text) {
  constexpr std::size_t kLongestShown = 300;
  std::string shown(text.substr(0, wholeCharacters(text.substr(0, kLongestShown))));
  std::ranges::replace_if(shown, [](unsigned char letter) { return letter < ' '; }, ' ');
  shown.erase(shown.find_last_not_of(' ') + 1);
  return invalid(std::string("body: expected text/event-stream, got ") + what + ": " + shown);
}

}  // namespace

Result<BodyCutter::Cut> BodyCutter::cut(std::string_view bytes, bool first, bool last) {
  if (first && bytes.starts_with(kByteOrderMark)) {
    searched_ = 0;
    return Cut{kByteOrderMark.size()};
  }
  if (kind_ == Kind::Text) return cutText(bytes, last);
  const std::size_t end = endOf(bytes);
  const auto whole = bytes.substr(0, end);
  if (whole.size() > limit_ + 2) {
    return Error{Code::TooLarge, std::string("body: expected a ") + (kind_ == Kind::Lines ? "line" : "block") +
                                     " of at most " + std::to_string(limit_) + " bytes (limits.body)"};
  }
  if (end == std::string_view::npos && !last) return Cut{};
  searched_ = 0;
  if (!base::validUtf8(whole)) return invalid(kNoUtf8);
  if (kind_ == Kind::Blocks) {
    auto block = readBlock(whole);
    const auto data = block ? block->data.value_or("") : "";
    if (end == std::string_view::npos && isUnfinishedJson(data)) return brokenStream("truncated JSON", data);
    return block;
  }
  if (whole.find_first_not_of(" \t\r\n") == std::string_view::npos) return Cut{whole.size()};
  return Cut{whole.size(), whole.substr(0, whole.find_last_not_of("\r\n") + 1)};
}

/// A trailing CR is buffered until the next byte arrives, so that a CRLF is never split.
Result<BodyCutter::Cut> BodyCutter::cutText(std::string_view bytes, bool last) const {
  constexpr std::size_t kLongestCharacter = 4;
  std::size_t size = wholeCharacters(bytes.substr(0, std::max(limit_, kLongestCharacter)));
  if (size == 0 && !bytes.empty() && (last || bytes.size() >= kLongestCharacter)) return invalid(kNoUtf8);
  if (size > 0 && bytes[size - 1] == '\r' && (size < bytes.size() ? bytes[size] == '\n' : !last)) --size;
  return size == 0 ? Cut{} : Cut{size, bytes.substr(0, size)};
}

/// Returns the size of the first line or block, or npos if it is incomplete. A block ends at the first byte of its
/// blank line, so the LF of a final CRLF forms a separate block.
std::size_t BodyCutter::endOf(std::string_view bytes) {
  for (std::size_t at = searched_; at < bytes.size(); ++at) {
    at = kind_ == Kind::Lines ? bytes.find('\n', at) : bytes.find_first_of("\r\n", at);
    if (at == std::string_view::npos) break;
    if (kind_ == Kind::Lines || at == 0) return at + 1;
    if (isBreak(bytes[at - 1]) && !(bytes[at - 1] == '\r' && bytes[at] == '\n')) return at + 1;
  }
  searched_ = bytes.size();
  return std::string_view::npos;
}

/// Parses a block according to WHATWG HTML 9.2.6. `id` and `retry` apply only to the upstream server, and are dropped.
Result<BodyCutter::Cut> BodyCutter::readBlock(std::string_view block) {
  Cut cut{block.size()};
  data_.clear();
  while (!block.empty()) {
    const auto line = block.substr(0, block.find_first_of("\r\n"));
    if (isErrorLine(line)) return brokenStream("an error instead of an event", block);
    block.remove_prefix(std::min(block.size(), line.size() + 1));
    const auto name = line.substr(0, line.find(':'));
    auto value = line.substr(std::min(line.size(), name.size() + 1));
    if (value.starts_with(' ')) value.remove_prefix(1);
    if (name == "event") cut.event = value;
    if (name == "data") data_.append(value).append(1, '\n');
  }
  if (data_.empty()) return Cut{cut.size};
  if (auto good = checkEvent(cut.event); !good) return std::move(good).error();
  cut.data = std::string_view(data_).substr(0, data_.size() - 1);
  return cut;
}

}  // namespace sse::publish
