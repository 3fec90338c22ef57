#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace sse {

/// Returns the value of a hexadecimal digit, or -1 for any other character. [any]
[[nodiscard]] inline int hexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = static_cast<char>(c | 0x20);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/// Decodes the percent escapes in `text` and appends the result to `out`. Returns false if a '%' does not start a valid
/// escape; such a '%' is copied unchanged. [any]
inline bool percentDecode(std::string_view text, bool plus_is_space, std::string& out) {
  bool fine = true;
  out.reserve(out.size() + text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool escape = text[i] == '%';
    const int high = escape && i + 2 < text.size() ? hexDigit(text[i + 1]) : -1;
    const int low = escape && i + 2 < text.size() ? hexDigit(text[i + 2]) : -1;
    if (high >= 0 && low >= 0) {
      out += static_cast<char>(high * 16 + low);
      i += 2;
      continue;
    }
    fine = fine && !escape;
    out += text[i] == '+' && plus_is_space ? ' ' : text[i];
  }
  return fine;
}

/// Decodes a name or a value of a form or a query (WHATWG URL, 5.1). [any]
[[nodiscard]] inline std::string formDecode(std::string_view text) {
  std::string out;
  percentDecode(text, true, out);
  return out;
}

/// Calls `each(name, value)` for every form field or query parameter, in order and without decoding. A field without
/// '=' has an empty value. Empty fields ("a&&b") are skipped. [any]
template <typename Each>
void forEachParam(std::string_view query, Each each) {
  while (!query.empty()) {
    const auto one = query.substr(0, query.find('&'));
    query.remove_prefix(one.size() < query.size() ? one.size() + 1 : one.size());
    if (one.empty()) continue;
    const auto equals = one.find('=');
    each(one.substr(0, equals), equals == std::string_view::npos ? std::string_view() : one.substr(equals + 1));
  }
}

}  // namespace sse
