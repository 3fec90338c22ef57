#include "input/kafka/properties_syntax.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

namespace sse::kafka {
namespace {

std::string_view withoutIndent(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\f"), text.size()));
}

/// Removes the first line from `text`, and returns it without its indentation and its LF, CR or CRLF.
std::string_view takeLine(std::string_view& text) {
  const auto line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  if (text.starts_with('\r')) text.remove_prefix(1);
  if (text.starts_with('\n')) text.remove_prefix(1);
  return withoutIndent(line);
}

/// Whether the line ends with a backslash that is not itself escaped.
bool isContinued(std::string_view line) {
  const auto last = line.find_last_not_of('\\');
  const auto backslashes = last == std::string_view::npos ? line.size() : line.size() - last - 1;
  return backslashes % 2 == 1;
}

/// Returns the name and the value, which are separated by white space with at most one `=` or `:` in it.
std::pair<std::string, std::string> splitEntry(std::string_view line) {
  constexpr std::string_view kSeparators = "=: \t\f";
  std::size_t end = 0;
  while (end < line.size() && kSeparators.find(line[end]) == std::string_view::npos) end += line[end] == '\\' ? 2 : 1;
  const auto name = line.substr(0, end);
  auto value = withoutIndent(line.substr(name.size()));
  if (value.starts_with('=') || value.starts_with(':')) value = withoutIndent(value.substr(1));
  return {std::string(name), std::string(value)};
}

/// Removes consecutive Unicode escapes from `text`, and returns them as UTF-8. JSON has the same notation, including
/// the surrogate pairs.
std::optional<std::string> takeUnicodeEscapes(std::string_view& text) {
  constexpr std::size_t kEscapeSize = 6;
  std::string escapes;
  while (text.starts_with("\\u")) {
    if (text.size() < kEscapeSize) return std::nullopt;
    escapes += text.substr(0, kEscapeSize);
    text.remove_prefix(kEscapeSize);
  }
  const auto decoded = nlohmann::json::parse('"' + escapes + '"', nullptr, false);
  if (!decoded.is_string()) return std::nullopt;
  return decoded.get<std::string>();
}

char escapedCharacter(char letter) {
  switch (letter) {
    case 't': return '\t';
    case 'n': return '\n';
    case 'f': return '\f';
    case 'r': return '\r';
    default: return letter;
  }
}

std::optional<std::string> decodeEscapes(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    if (text.starts_with("\\u")) {
      const auto characters = takeUnicodeEscapes(text);
      if (!characters) return std::nullopt;
      decoded += *characters;
    } else {
      const bool is_escape = text.size() > 1 && text[0] == '\\';
      decoded += is_escape ? escapedCharacter(text[1]) : text[0];
      text.remove_prefix(is_escape ? 2 : 1);
    }
  }
  return decoded;
}

}  // namespace

Result<std::vector<PropertyEntry>> parsePropertyEntries(std::string_view text, bool (*is_literal)(const std::string&)) {
  std::vector<PropertyEntry> entries;
  for (int number = 1; !text.empty(); ++number) {
    auto line = takeLine(text);
    if (line.empty() || line == "\\" || line.starts_with('#') || line.starts_with('!')) continue;
    if (const auto literal = splitEntry(line); is_literal(literal.first)) {
      entries.push_back({literal.first, literal.second, literal.second, number});
      continue;
    }
    const int first_line = number;
    std::string joined;
    for (; isContinued(line); ++number) {
      joined += line.substr(0, line.size() - 1);
      line = takeLine(text);
    }
    const auto [escaped_name, escaped_value] = splitEntry(joined.append(line));
    const auto name = decodeEscapes(escaped_name);
    const auto value = decodeEscapes(escaped_value);
    if (!name || !value) {
      return invalid("line " + std::to_string(first_line) +
                     R"(: expected the four hexadecimal digits of a character after \u; write a backslash as \\)");
    }
    entries.push_back({*name, *value, escaped_value, first_line});
  }
  return entries;
}

}  // namespace sse::kafka
