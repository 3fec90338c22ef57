#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sse::base64 {

inline constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The 64 digits of one base64 variant, and a table that maps each character to its value.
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

  /// Encodes without padding. [any]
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

  /// Returns nullopt if `text` contains a character outside the alphabet, including padding. [any]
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

inline constexpr Alphabet kStandard('+', '/');  ///< RFC 4648 section 4
inline constexpr Alphabet kUrlSafe('-', '_');   ///< RFC 4648 section 5

/// Encodes as standard base64 (RFC 4648 section 4), with padding and without line breaks. [any]
[[nodiscard]] inline std::string encode(std::string_view bytes) {
  auto text = kStandard.encode(bytes);
  return text.append((4 - text.size() % 4) % 4, '=');
}

/// Decodes standard base64. Stops at the first character outside the alphabet, such as padding. [any]
[[nodiscard]] inline std::string decode(std::string_view text) {
  return kStandard.decode(text.substr(0, text.find_first_not_of(kDigits))).value_or("");
}

/// Encodes as base64url (RFC 4648 section 5) without padding, as used in tokens. [any]
[[nodiscard]] inline std::string encodeUrl(std::string_view bytes) { return kUrlSafe.encode(bytes); }

/// Decodes base64url. Returns nullopt for any text that `encodeUrl` cannot produce, so each value has exactly one
/// accepted encoding. [any]
[[nodiscard]] inline std::optional<std::string> decodeUrl(std::string_view text) {
  auto bytes = text.size() % 4 == 1 ? std::nullopt : kUrlSafe.decode(text);
  const std::size_t spare_bits = text.size() * 6 % 8;
  if (!bytes || spare_bits == 0) return bytes;
  const bool spare_are_zero = kUrlSafe.values[static_cast<unsigned char>(text.back())] % (1U << spare_bits) == 0;
  return spare_are_zero ? bytes : std::nullopt;
}

}  // namespace sse::base64
