#include "sse/conformance/text.h"

#include <array>
#include <bit>
#include <cstdint>
#include <random>

namespace sse::conformance {

std::string randomLetters(std::size_t count) {
  thread_local std::mt19937_64 random(std::uint64_t{std::random_device()()} << 32U | std::random_device()());
  std::string letters(count, 'a');
  for (char& letter : letters) letter = static_cast<char>('a' + random() % 26);
  return letters;
}

bool isValidUtf8(std::string_view text) {
  constexpr std::array<std::uint32_t, 5> kSmallestOfLength{0, 0, 0x80, 0x800, 0x10000};
  for (std::size_t at = 0; at < text.size();) {
    const auto first = static_cast<std::uint8_t>(text[at++]);
    if (first < 0x80) continue;
    const auto length = static_cast<std::size_t>(std::countl_one(first));
    if (length < 2 || length > 4) return false;
    std::uint32_t code = first & (0x7fU >> length);
    for (std::size_t i = 1; i < length; ++i, ++at) {
      if (at == text.size() || (static_cast<std::uint8_t>(text[at]) & 0xc0U) != 0x80) return false;
      code = code << 6U | (static_cast<std::uint8_t>(text[at]) & 0x3fU);
    }
    if (code < kSmallestOfLength[length] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return false;
  }
  return true;
}

bool isValidName(std::string_view text) {
  std::uint8_t previous = 0;
  for (const char c : text) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (byte < 0x20 || byte == 0x7f || (previous == 0xc2 && byte < 0xa0)) return false;
    previous = byte;
  }
  return text.size() <= 256 && isValidUtf8(text);
}

}  // namespace sse::conformance
