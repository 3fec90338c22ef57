#include "transport/nats/names.h"

#include <charconv>

namespace sse::nats {
namespace {

constexpr std::string_view kDigits = "0123456789ABCDEF";

void addCode(std::string& out, char c) {
  const auto byte = static_cast<unsigned char>(c);
  out += {'=', kDigits[byte / 16], kDigits[byte % 16]};
}

bool isPlain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte > ' ' && byte != 0x7f && c != '=' && c != '*' && c != '>';
}

}  // namespace

std::string headerPart(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) isPlain(c) ? void(out += c) : addCode(out, c);
  return out;
}

std::string subjectPart(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    // A subject must not have empty tokens, so leading, trailing and repeated dots are escaped.
    const bool empty = text[i] == '.' && (i == 0 || i + 1 == text.size() || text[i - 1] == '.');
    isPlain(text[i]) && !empty ? void(out += text[i]) : addCode(out, text[i]);
  }
  return out;
}

std::string textOf(std::string_view part) {
  std::string out;
  out.reserve(part.size());
  for (std::size_t i = 0; i < part.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = part.data() + i + 1;
    if (part[i] == '=' && i + 2 < part.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      out += static_cast<char>(byte);
      i += 2;
    } else {
      out += part[i];
    }
  }
  return out;
}

std::string hexOf(std::string_view bytes) {
  std::string out;
  out.reserve(bytes.size() * 2);
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out += {kDigits[byte / 16], kDigits[byte % 16]};
  }
  return out;
}

std::string bytesOf(std::string_view digits) {
  if (digits.size() % 2 != 0) return {};
  std::string out(digits.size() / 2, '\0');
  for (std::size_t i = 0; i < out.size(); ++i) {
    unsigned char byte = 0;
    const char* const pair = digits.data() + 2 * i;
    if (std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) return {};
    out[i] = static_cast<char>(byte);
  }
  return out;
}

}  // namespace sse::nats
