#include "filter/schema/canonical_text.h"

#include <array>
#include <charconv>

namespace sse::schema {
namespace {

void appendCanonicalString(const std::string& string, std::size_t max_bytes, std::string& out) {
  out.append("s").append(std::to_string(string.size())).append(":").append(string, 0, max_bytes);
}

void appendCanonical(const Json& value, std::size_t max_bytes, std::string& out) {
  if (value.is_string()) {
    appendCanonicalString(value.get_ref<const std::string&>(), max_bytes, out);
  } else if (value.is_number()) {
    std::array<char, 32> digits{};
    const double number = value.get<double>() + 0.0;  // turns -0 into 0
    out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
  } else if (value.is_structured()) {
    out += value.is_array() ? '[' : '{';
    // Objects are already sorted by key.
    for (auto part = value.begin(); part != value.end() && out.size() <= max_bytes; ++part) {
      if (value.is_object()) appendCanonicalString(part.key(), max_bytes, out);
      appendCanonical(*part, max_bytes, out);
    }
  } else {
    out += value.is_null() ? "null" : (value.get<bool>() ? "true" : "false");
  }
  out += ';';
}

}  // namespace

std::string canonicalText(const Json& value, std::size_t max_bytes) {
  std::string out;
  appendCanonical(value, max_bytes, out);
  return out;
}

}  // namespace sse::schema
