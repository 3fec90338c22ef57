#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sse::base64 {

inline constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The 64 digits of one kind of base64, and the value of each character.
struct Alphabet {
  static constexpr std::uint8_t kNoDigit = 0xff;

  constexpr Alphabet(char sixty_second, char sixty_third) {
    for (std::size_t i = 0; i < digits.size(); ++i) digits[i] = kDigits[i];
    digits[62] = sixty_second;
    digits[63] = sixty_third;
    values.fill(kNoDigit);
    for (std::size_t i = 0; i < digits.size(); ++i) {
      values[static_cast<unsigned char>(digits[i])] = static_cast<std::uint8_t>(i);
    }
  }

  /// Without padding. [any]
  [[nodiscard]] std::string encode(std::string_view bytes) const {
    std::string text;
    std::uint32_t bits = 0;
    unsigned count = 0;
    for (const char byte : bytes) {
      bits = bits << 8U | static_cast<unsigned char>(byte);
      for (count += 8; count >= 6; count -= 6) text += digits[bits >> (count - 6) & 63U];
    }
    if (count > 0) text += digits[bits << (6 - count) & 63U];
    return text;
  }

  /// None if `text` has a character that is no digit, such as padding. [any]
  [[nodiscard]] std::optional<std::string> decode(std::string_view text) const {
    std::string bytes;
    bytes.reserve(text.size() * 3 / 4);
    std::uint32_t bits = 0;
    unsigned count = 0;
    for (const char c : text) {
      const auto value = values[static_cast<unsigned char>(c)];
      if (value == kNoDigit) return std::nullopt;
      bits = bits << 6U | value;
      count += 6;
      if (count >= 8) bytes += static_cast<char>(bits >> (count -= 8));
    }
    return bytes;
  }

  std::array<char, 64> digits{};
  std::array<std::uint8_t, 256> values{};
};

inline constexpr Alphabet kStandard('+', '/');  ///< RFC 4648 4
inline constexpr Alphabet kUrlSafe('-', '_');   ///< RFC 4648 5

/// RFC 4648 4, with padding and without line breaks. [any]
[[nodiscard]] inline std::string encode(std::string_view bytes) {
  auto text = kStandard.encode(bytes);
  return text.append((4 - text.size() % 4) % 4, '=');
}

/// The bytes of such a text, up to its first character that is no digit. [any]
[[nodiscard]] inline std::string decode(std::string_view text) {
  return kStandard.decode(text.substr(0, text.find_first_not_of(kDigits))).value_or("");
}

/// RFC 4648 5, without padding: what tokens are written in. [any]
[[nodiscard]] inline std::string encodeUrl(std::string_view bytes) { return kUrlSafe.encode(bytes); }

/// The bytes of such a text. None for any text that `encodeUrl` does not give, so each value has exactly one. [any]
[[nodiscard]] inline std::optional<std::string> decodeUrl(std::string_view text) {
  auto bytes = text.size() % 4 == 1 ? std::nullopt : kUrlSafe.decode(text);
  const std::size_t spare_bits = text.size() * 6 % 8;
  if (!bytes || spare_bits == 0) return bytes;
  const bool spare_are_zero = kUrlSafe.values[static_cast<unsigned char>(text.back())] % (1U << spare_bits) == 0;
  return spare_are_zero ? bytes : std::nullopt;
}

}  // namespace sse::base64
