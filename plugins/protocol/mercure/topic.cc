#include "protocol/mercure/topic.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "sse/form.h"

namespace sse::mercure {
namespace {

constexpr std::string_view kFolder = "/.well-known/";

/// Control characters, and the category Cf of Unicode 15.
constexpr std::array<std::pair<char32_t, char32_t>, 23> kInvisible = {{
    {0x00, 0x1F},       {0x7F, 0x9F},       {0xAD, 0xAD},       {0x600, 0x605},     {0x61C, 0x61C},
    {0x6DD, 0x6DD},     {0x70F, 0x70F},     {0x890, 0x891},     {0x8E2, 0x8E2},     {0x180E, 0x180E},
    {0x200B, 0x200F},   {0x202A, 0x202E},   {0x2060, 0x2064},   {0x2066, 0x206F},   {0xFEFF, 0xFEFF},
    {0xFFF9, 0xFFFB},   {0x110BD, 0x110BD}, {0x110CD, 0x110CD}, {0x13430, 0x1343F}, {0x1BCA0, 0x1BCA3},
    {0x1D173, 0x1D17A}, {0xE0001, 0xE0001}, {0xE0020, 0xE007F},
}};

/// Decodes the first character of `text` and removes it. Returns false if it is not valid UTF-8.
bool takeCharacter(std::string_view& text, char32_t& character) {
  const auto first = static_cast<std::uint8_t>(text.front());
  const std::size_t size = first < 0x80 ? 1 : first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC2 ? 2 : 0;
  if (size == 0 || first > 0xF4 || text.size() < size) return false;
  character = size == 1 ? first : first & (0xFFU >> (size + 1));
  for (std::size_t i = 1; i < size; ++i) {
    const auto next = static_cast<std::uint8_t>(text[i]);
    if ((next & 0xC0U) != 0x80) return false;
    character = character << 6U | (next & 0x3FU);
  }
  constexpr std::array<char32_t, 5> kMinCodePoints = {0, 0, 0x80, 0x800, 0x10000};
  text.remove_prefix(size);
  return character >= kMinCodePoints.at(size) && character <= 0x10FFFF && (character < 0xD800 || character > 0xDFFF);
}

bool isScheme(std::string_view text) {
  const auto letter = [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; };
  return !text.empty() && letter(text.front()) && std::ranges::all_of(text, [&](char c) {
    return letter(c) || (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
  });
}

/// Resolves a topic against the hub's URL and returns the path. It is empty for a topic such as `urn:isbn:1`.
std::string pathOf(std::string_view topic) {
  std::string text(topic.substr(0, topic.find_first_of("?#")));
  std::ranges::replace(text, '\\', '/');
  std::string_view rest = text;
  const auto colon = rest.find(':');
  if (colon != std::string_view::npos && isScheme(rest.substr(0, colon))) {
    rest.remove_prefix(colon + 1);
    if (!rest.starts_with('/')) return {};
  }
  if (rest.starts_with("//")) {
    rest.remove_prefix(std::min(rest.find('/', 2), rest.size()));
  } else if (!rest.starts_with('/')) {
    return std::string(kFolder).append(rest);
  }
  return std::string(rest);
}

/// Percent-decodes `path` and resolves its `.` and `..` segments.
std::string resolved(std::string_view path) {
  std::string decoded;
  percentDecode(path, false, decoded);
  std::vector<std::string_view> segments;
  for (std::string_view rest = decoded; !rest.empty();) {
    rest.remove_prefix(1);
    const auto segment = rest.substr(0, rest.find('/'));
    rest.remove_prefix(segment.size());
    if (segment == ".." && !segments.empty()) segments.pop_back();
    if (segment != "." && segment != "..") segments.push_back(segment);
  }
  std::string out;
  for (const auto segment : segments) out.append(1, '/').append(segment);
  return out;
}

}  // namespace

bool isVisible(std::string_view text) {
  while (!text.empty()) {
    char32_t character = 0;
    if (!takeCharacter(text, character)) return false;
    if (character >= ' ' && character <= '~') continue;
    const auto is_in = [character](const auto& range) { return character >= range.first && character <= range.second; };
    if (std::ranges::any_of(kInvisible, is_in)) return false;
  }
  return true;
}

bool isReserved(std::string_view topic) {
  // Resolving is expensive, and cannot add the last segment of the hub's path to a topic without escapes.
  constexpr auto kLastSegment = kHub.substr(kFolder.size());
  if (topic.find('%') == std::string_view::npos && topic.find(kLastSegment) == std::string_view::npos) return false;
  const auto path = resolved(pathOf(topic));
  return path == kHub || path.starts_with(std::string(kHub) + "/");
}

std::string topicProblem(std::string_view topic) {
  if (topic.empty() || !isVisible(topic)) {
    return "topic: expected UTF-8 without control or invisible characters";
  }
  if (topic == "*") return "topic: * matches every topic and cannot be published to; name the topics instead";
  if (isReserved(topic)) return "topic: only the hub can publish to topics under " + std::string(kHub);
  return {};
}

}  // namespace sse::mercure
