#include "filter/schema/unicode_properties.h"

#include <array>
#include <charconv>
#include <span>
#include <string_view>
#include <utility>

#include "filter/schema/unicode_tables.h"

namespace sse::schema {
namespace {

/// RE2 knows general categories only by their short names.
constexpr std::array<std::pair<std::string_view, const char*>, 36> kCategoryNames = {{
    {"Control", "Cc"},
    {"Format", "Cf"},
    {"Private_Use", "Co"},
    {"Surrogate", "Cs"},
    {"Letter", "L"},
    {"Lowercase_Letter", "Ll"},
    {"Modifier_Letter", "Lm"},
    {"Other_Letter", "Lo"},
    {"Titlecase_Letter", "Lt"},
    {"Uppercase_Letter", "Lu"},
    {"Mark", "M"},
    {"Spacing_Mark", "Mc"},
    {"Enclosing_Mark", "Me"},
    {"Nonspacing_Mark", "Mn"},
    {"Number", "N"},
    {"Decimal_Number", "Nd"},
    {"digit", "Nd"},
    {"Letter_Number", "Nl"},
    {"Other_Number", "No"},
    {"Punctuation", "P"},
    {"Connector_Punctuation", "Pc"},
    {"Dash_Punctuation", "Pd"},
    {"Close_Punctuation", "Pe"},
    {"Final_Punctuation", "Pf"},
    {"Initial_Punctuation", "Pi"},
    {"Other_Punctuation", "Po"},
    {"Open_Punctuation", "Ps"},
    {"Symbol", "S"},
    {"Currency_Symbol", "Sc"},
    {"Modifier_Symbol", "Sk"},
    {"Math_Symbol", "Sm"},
    {"Other_Symbol", "So"},
    {"Separator", "Z"},
    {"Line_Separator", "Zl"},
    {"Paragraph_Separator", "Zp"},
    {"Space_Separator", "Zs"},
}};

std::string characterRanges(std::span<const unsigned> inversion_list, bool negated) {
  constexpr unsigned kLastCodePoint = 0x10FFFF;
  std::string ranges;
  unsigned first = 0;
  bool included = negated;
  for (const unsigned boundary : inversion_list) {
    if (included && boundary > first) ranges += escapedCodePoint(first) + "-" + escapedCodePoint(boundary - 1);
    first = boundary;
    included = !included;
  }
  if (included) ranges += escapedCodePoint(first) + "-" + escapedCodePoint(kLastCodePoint);
  return ranges;
}

}  // namespace

std::string unicodeProperty(const std::string& name, bool negated) {
  for (const auto& [property, inversion_list] : kBinaryProperties) {
    if (property == name) return characterRanges(inversion_list, negated);
  }
  const std::string prefix = negated ? "\\P{" : "\\p{";
  for (const auto& [long_name, short_name] : kCategoryNames) {
    if (long_name == name) return prefix + short_name + "}";
  }
  return prefix + name + "}";
}

std::string escapedCodePoint(unsigned code) {
  std::array<char, 8> digits{};
  auto* const end = std::to_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr;
  return std::string("\\x{").append(digits.data(), end).append("}");
}

}  // namespace sse::schema
