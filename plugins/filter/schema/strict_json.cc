#include "filter/schema/strict_json.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

namespace sse::schema {
namespace {

std::string syntaxError(std::string_view text, std::size_t offset) {
  const auto before = text.substr(0, offset);
  const auto line = std::ranges::count(before, '\n') + 1;
  const auto column = before.size() - (before.rfind('\n') + 1) + 1;
  return ": expected JSON, got a syntax error at line " + std::to_string(line) + ", column " + std::to_string(column);
}

/// Builds the document from the parser's events. The library's own builders either keep the last of two equal keys, or
/// take quadratic time.
class DocumentBuilder final : public nlohmann::json_sax<Json> {
 public:
  DocumentBuilder(std::string_view source, std::size_t max_depth, Json& root)
      : source_(source), max_depth_(max_depth), root_(root) {}

  bool null() override { return add(nullptr); }
  bool boolean(bool value) override { return add(value); }
  bool number_integer(std::int64_t value) override { return add(value); }
  /// Stores integers above the range of int64_t as doubles, because valijson would read them as negative.
  bool number_unsigned(std::uint64_t value) override {
    constexpr std::uint64_t kMaxSigned = std::numeric_limits<std::int64_t>::max();
    return value > kMaxSigned ? add(static_cast<double>(value)) : add(value);
  }
  bool number_float(double value, const std::string& /*text*/) override { return add(value); }
  bool string(std::string& value) override { return add(std::move(value)); }
  bool binary(Json::binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override { return open(Json::object()); }
  bool start_array(std::size_t /*size*/) override { return open(Json::array()); }
  bool end_object() override { return close(); }
  bool end_array() override { return close(); }

  bool key(std::string& name) override {
    auto& level = open_.back();
    const auto [member, is_new] = level.container->get_ref<Json::object_t&>().emplace(std::move(name), nullptr);
    level.member = &*member;
    if (!is_new) problem_ = pointer() + ": expected each field once, got a duplicate";
    return is_new;
  }

  bool parse_error(std::size_t position, const std::string& /*token*/, const Json::exception& /*error*/) override {
    problem_ = syntaxError(source_, position - std::min<std::size_t>(position, 1));
    return false;
  }

  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  struct Level {
    Json* container = nullptr;
    Json::object_t::value_type* member = nullptr;  ///< the member being parsed, if the container is an object
  };

  Json& nextValue() {
    if (open_.empty()) return root_;
    const auto& level = open_.back();
    return level.member != nullptr ? level.member->second : level.container->emplace_back();
  }

  bool add(Json value) {
    nextValue() = std::move(value);
    return true;
  }

  bool open(Json empty) {
    auto& container = nextValue() = std::move(empty);
    if (open_.size() == max_depth_) {
      problem_ = pointer() + ": expected at most " + std::to_string(max_depth_) + " levels of nesting";
      return false;
    }
    open_.push_back({.container = &container});
    return true;
  }

  bool close() {
    open_.pop_back();
    return true;
  }

  [[nodiscard]] std::string pointer() const {
    std::string path;
    for (const auto& [container, member] : open_)
      path += pointerSegment(member != nullptr ? member->first : std::to_string(container->size() - 1));
    return path;
  }

  std::string_view source_;
  std::size_t max_depth_;
  Json& root_;
  std::vector<Level> open_;
  std::string problem_;
};

}  // namespace

Result<Json> parseStrictly(std::string_view text, const ParseOptions& options) {
  // Reject a byte order mark and NUL bytes here, because the parser would skip the former and stop at the latter.
  if (text.starts_with('\xEF')) return invalid(syntaxError(text, 0));
  if (const auto nul = text.find('\0'); nul != std::string_view::npos) return invalid(syntaxError(text, nul));
  Json document;
  DocumentBuilder builder(text, options.max_depth, document);
  if (!Json::sax_parse(text, &builder, Json::input_format_t::json, true, options.comments))
    return invalid(builder.problem());
  return document;
}

std::string abbreviated(std::string_view text) {
  constexpr std::size_t kMaxShown = 80;
  auto end = std::min(text.size(), kMaxShown);
  while (end > 0 && end < text.size() && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  std::string shown(text.substr(0, end));
  std::ranges::replace_if(shown, [](unsigned char byte) { return byte < ' '; }, '?');
  return end < text.size() ? shown + "..." : shown;
}

std::string pointerSegment(std::string_view key) {
  std::string segment = "/";
  for (const char character : abbreviated(key)) {
    if (character == '~' || character == '/') {
      segment += character == '~' ? "~0" : "~1";
    } else {
      segment += character;
    }
  }
  return segment;
}

Error unexpectedValue(const std::string& expected, const Json& value) {
  return invalid(": expected " + expected + ", got " + abbreviated(value.dump()));
}

void appendProblems(std::string& all, std::string_view location, std::string_view problems) {
  if (!all.empty()) all += '\n';
  all += location;
  for (const char character : problems) {
    all += character;
    if (character == '\n') all += location;
  }
}

}  // namespace sse::schema
