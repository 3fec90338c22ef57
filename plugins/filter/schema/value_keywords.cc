#include "filter/schema/value_keywords.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <string_view>
#include <utility>

#include "filter/schema/canonical_text.h"
#include "filter/schema/regex.h"

namespace sse::schema {
namespace {

using Checks = std::vector<Check>;

constexpr std::array<std::string_view, 16> kAnnotations = {
    "$comment",           "title",    "description",     "default",          "examples",
    "deprecated",         "readOnly", "writeOnly",       "discriminator",    "example",
    "externalDocs",       "xml",      "contentEncoding", "contentMediaType", "contentSchema",
    "markdownDescription"};
constexpr std::array<std::string_view, 7> kTypeNames = {"null",   "boolean", "integer", "number",
                                                        "string", "array",   "object"};

/// A keyword whose value is a limit. The error reads "expected BEFORE value AFTER".
struct LimitKeyword {
  std::string_view keyword;
  const char* before;
  const char* after;  ///< the unit of a count; empty for the limit of a number
};
constexpr std::array<LimitKeyword, 10> kLimitKeywords = {{
    {"minimum", "at least ", ""},
    {"maximum", "at most ", ""},
    {"exclusiveMinimum", "more than ", ""},
    {"exclusiveMaximum", "less than ", ""},
    {"minLength", "at least ", " character"},
    {"maxLength", "at most ", " character"},
    {"minItems", "at least ", " item"},
    {"maxItems", "at most ", " item"},
    {"minProperties", "at least ", " field"},
    {"maxProperties", "at most ", " field"},
}};

bool isTypeName(const Json& value) {
  return value.is_string() && std::ranges::find(kTypeNames, value.get_ref<const std::string&>()) != kTypeNames.end();
}

Result<void> addType(const Json& value, Checks& checks) {
  const Json names = value.is_array() ? value : Json::array({value});
  if (names.empty() || !std::all_of(names.begin(), names.end(), isTypeName))
    return unexpectedValue("null, boolean, integer, number, string, array or object, or an array of those", value);
  std::string listed;
  for (const auto& name : names) listed += (listed.empty() ? "" : " or ") + name.get<std::string>();
  auto check = libraryCheck({{"type", names}}, ": expected type " + listed, Check::Report::Mismatch);
  std::get<LibraryTest>(check.test).accepts_whole_numbers =
      std::find(names.begin(), names.end(), "integer") != names.end();
  checks.push_back(std::move(check));
  return {};
}

/// Replaces valijson's check, which compares the value with each constant in turn.
Result<void> addEnum(const Json& values, Checks& checks) {
  if (!values.is_array()) return unexpectedValue("an array", values);
  EnumTest test;
  for (const auto& value : values) test.values.insert(canonicalText(value));
  for (const auto& value : test.values) test.longest = std::max(test.longest, value.size());
  const auto expected = values.size() == 1 ? abbreviated(values[0].dump()) : "one of " + abbreviated(values.dump());
  checks.push_back({std::move(test), Check::Report::Mismatch, ": expected " + expected});
  return {};
}

std::size_t countCharacters(std::string_view utf8) {
  const auto starts_character = [](unsigned char byte) { return (byte & 0xC0U) != 0x80U; };
  return static_cast<std::size_t>(std::ranges::count_if(utf8, starts_character));
}

Result<void> addLimit(const LimitKeyword& limit, Json value, Checks& checks) {
  const bool is_count = *limit.after != '\0';
  if (is_count) {
    const auto count = readCount(value);
    if (!count) return count.error();
    value = *count;
  }
  if (!value.is_number()) return unexpectedValue("a number", value);
  auto problem = std::string(": expected ") + limit.before + value.dump() + limit.after;
  if (is_count && value != 1) problem += 's';
  if (!limit.keyword.ends_with("Length")) {
    checks.push_back(libraryCheck({{std::string(limit.keyword), value}}, problem));
    return {};
  }
  // Count the characters here, because valijson stops counting at the first U+0000.
  const StringTest accepts = [bound = value.get<std::size_t>(), is_max = limit.keyword == "maxLength"](
                                 std::string_view utf8, StepBudget& budget) {
    budget.spend(utf8.size() / kBlockBytes);
    return is_max ? countCharacters(utf8) <= bound : countCharacters(utf8) >= bound;
  };
  checks.push_back({.test = accepts, .problem = problem});
  return {};
}

/// Replaces valijson's check, which accepts 2.5 as a multiple of 2 and rejects 19.99 as a multiple of 0.01.
Result<void> addMultipleOf(const Json& value, Checks& checks) {
  if (!value.is_number() || value <= 0) return unexpectedValue("a number greater than 0", value);
  const NumberTest accepts = [divisor = value.get<double>()](double number) {
    if (divisor == std::trunc(divisor)) return std::fmod(number, divisor) == 0;
    const double quotient = number / divisor;
    const double rounding_error = 2 * std::numeric_limits<double>::epsilon() * std::abs(quotient);
    return std::abs(quotient - std::round(quotient)) <= rounding_error;
  };
  checks.push_back({.test = accepts, .problem = ": expected a multiple of " + value.dump()});
  return {};
}

Result<void> addPattern(const Json& value, Checks& checks) {
  if (!value.is_string()) return unexpectedValue("a regular expression", value);
  const auto& pattern = value.get_ref<const std::string&>();
  auto test = compileRegex(pattern);
  if (!test) return test.error();
  checks.push_back({.test = std::move(*test), .problem = ": expected a string that matches " + abbreviated(pattern)});
  return {};
}

/// Each field gets a check of its own, so that the error can name it.
Result<void> addRequired(const Json& names, Checks& checks) {
  if (!names.is_array()) return unexpectedValue("an array of field names", names);
  for (const auto& name : names) {
    if (!name.is_string()) return unexpectedValue("an array of field names", names);
    checks.push_back(libraryCheck({{"required", Json::array({name})}},
                                  pointerSegment(name.get<std::string>()) + ": this field is required"));
  }
  return {};
}

/// Replaces valijson's check, which compares every pair of items and so takes quadratic time.
Result<void> addUniqueItems(const Json& value, Checks& checks) {
  if (!value.is_boolean()) return unexpectedValue("true or false", value);
  if (value == true) checks.push_back({.test = UniqueItemsTest(), .problem = ": expected unique items"});
  return {};
}

}  // namespace

Check libraryCheck(Json fragment, std::string problem, Check::Report report) {
  return {LibraryTest{std::make_shared<const Json>(std::move(fragment))}, report, std::move(problem)};
}

Result<std::size_t> readCount(const Json& value) {
  constexpr double kBeyondAnyData = 1e15;
  const double count = value.is_number() ? value.get<double>() : -1;
  if (count < 0 || count != std::trunc(count)) return unexpectedValue("a whole number of at least 0", value);
  return static_cast<std::size_t>(std::min(count, kBeyondAnyData));
}

Result<void> compileValueKeyword(const Json& schema, const std::string& keyword, std::vector<Check>& checks) {
  const auto& value = schema.at(keyword);
  if (keyword == "id" && value.is_string()) return {};  // the name of a type in Zod's registry
  if (keyword.starts_with("x-") || std::ranges::find(kAnnotations, keyword) != kAnnotations.end()) return {};
  if (keyword == "type") return addType(value, checks);
  if (keyword == "enum") return addEnum(value, checks);
  if (keyword == "const") return addEnum(Json::array({value}), checks);
  if (keyword == "multipleOf") return addMultipleOf(value, checks);
  if (keyword == "pattern") return addPattern(value, checks);
  if (keyword == "required") return addRequired(value, checks);
  if (keyword == "uniqueItems") return addUniqueItems(value, checks);
  for (const auto& limit : kLimitKeywords) {
    if (keyword != limit.keyword) continue;
    // In OpenAPI 3.0 and draft 4, exclusiveMinimum and exclusiveMaximum are flags that modify minimum and maximum.
    const auto bound = schema.find(keyword == "exclusiveMinimum" ? "minimum" : "maximum");
    if (keyword.starts_with("exclusive") && value.is_boolean() && bound != schema.end())
      return value == true ? addLimit(limit, *bound, checks) : Result<void>();
    return addLimit(limit, value, checks);
  }
  if (keyword == "unevaluatedProperties")
    return invalid(": this keyword is not supported; merge the objects, and use additionalProperties");
  return invalid(": this keyword is unknown or not supported, so it would not be enforced; correct or remove it");
}

}  // namespace sse::schema
