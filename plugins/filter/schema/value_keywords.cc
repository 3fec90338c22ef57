#include "filter/schema/value_keywords.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <re2/re2.h>
#include <string_view>
#include <utility>

namespace sse::schema {
namespace {

using Checks = std::vector<Check>;

/// Maximum size of a compiled regular expression. Matching takes time proportional to the length of the text multiplied
/// by that size.
constexpr int kMaxProgramSize = 4096;

constexpr std::array<std::string_view, 9> kAnnotations = {
    "$comment", "title", "description", "default", "examples", "deprecated", "readOnly", "writeOnly", "discriminator"};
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
  if (std::find(names.begin(), names.end(), "integer") != names.end()) check.kind = Check::Kind::IntegerType;
  checks.push_back(std::move(check));
  return {};
}

Result<void> addEnum(const Json& values, Checks& checks) {
  if (!values.is_array() || values.empty()) return unexpectedValue("a non-empty array", values);
  const auto text = values.dump();
  const auto expected = values.size() == 1 ? abbreviated(values[0].dump()) : "one of " + abbreviated(text);
  auto check = libraryCheck({{"enum", values}}, ": expected " + expected, Check::Report::Mismatch);
  check.compares_containers =
      std::any_of(values.begin(), values.end(), [](const Json& value) { return value.is_structured(); });
  // valijson copies both strings for each comparison, so the cost grows with the size of the enum and of the value.
  check.steps = 1 + values.size() / 4 + text.size() / (check.compares_containers ? 8 : 1024);
  check.steps_per_block = 1 + values.size() / 16;
  checks.push_back(std::move(check));
  return {};
}

std::size_t countCharacters(std::string_view utf8) {
  const auto starts_character = [](unsigned char byte) { return (byte & 0xC0U) != 0x80U; };
  return static_cast<std::size_t>(std::ranges::count_if(utf8, starts_character));
}

Result<void> addLimit(const LimitKeyword& limit, const Json& value, Checks& checks) {
  const bool is_count = *limit.after != '\0';
  if (is_count ? !value.is_number_unsigned() : !value.is_number())
    return unexpectedValue(is_count ? "a whole number of at least 0" : "a number", value);
  auto problem = std::string(": expected ") + limit.before + value.dump() + limit.after;
  if (is_count && value != 1) problem += 's';
  if (!limit.keyword.ends_with("Length")) {
    checks.push_back(libraryCheck({{std::string(limit.keyword), value}}, problem));
    return {};
  }
  // Count the characters here, because valijson stops counting at the first U+0000.
  const auto accepts = [bound = value.get<std::size_t>(),
                        is_max = limit.keyword == "maxLength"](std::string_view utf8) {
    return is_max ? countCharacters(utf8) <= bound : countCharacters(utf8) >= bound;
  };
  checks.push_back({.kind = Check::Kind::String, .accepts_string = accepts, .problem = problem, .steps_per_block = 1});
  return {};
}

/// Replaces valijson's check, which accepts 2.5 as a multiple of 2 and rejects 19.99 as a multiple of 0.01.
Result<void> addMultipleOf(const Json& value, Checks& checks) {
  if (!value.is_number() || value <= 0) return unexpectedValue("a number greater than 0", value);
  const auto accepts = [divisor = value.get<double>()](double number) {
    if (divisor == std::trunc(divisor)) return std::fmod(number, divisor) == 0;
    const double quotient = number / divisor;
    const double rounding_error = 2 * std::numeric_limits<double>::epsilon() * std::abs(quotient);
    return std::abs(quotient - std::round(quotient)) <= rounding_error;
  };
  checks.push_back(
      {.kind = Check::Kind::Number, .accepts_number = accepts, .problem = ": expected a multiple of " + value.dump()});
  return {};
}

/// Matches with RE2, because valijson's std::regex needs exponential time for some patterns and overflows the stack on
/// long strings.
Result<void> addRegex(const std::string& pattern, const std::string& expected, Checks& checks) {
  const auto regex = std::make_shared<const RE2>(pattern, RE2::Quiet);
  if (!regex->ok())
    return invalid(": expected a regular expression in RE2 syntax, without lookaround or backreferences: " +
                   abbreviated(regex->error()));
  if (regex->ProgramSize() > kMaxProgramSize)
    return invalid(": the regular expression is too large; use minLength and maxLength instead of counted repetition");
  const auto accepts = [regex](std::string_view utf8) { return RE2::PartialMatch({utf8.data(), utf8.size()}, *regex); };
  checks.push_back({.kind = Check::Kind::String,
                    .accepts_string = accepts,
                    .problem = ": expected " + expected,
                    .steps_per_block = 8 + static_cast<std::size_t>(regex->ProgramSize()) / 16});
  return {};
}

Result<void> addPattern(const Json& value, Checks& checks) {
  if (!value.is_string()) return unexpectedValue("a regular expression", value);
  const auto& pattern = value.get_ref<const std::string&>();
  return addRegex(pattern, "a string that matches " + abbreviated(pattern), checks);
}

Result<void> addFormat(const Json& value, Checks& checks) {
  const std::string leap_year = R"((\d\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00))";
  const std::string day = R"(((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31))";
  const std::string date = R"((\d{4}-)" + day + "|" + leap_year + "-02-29)";
  const std::string time = R"(([01]\d|2[0-3]):[0-5]\d:([0-5]\d|60)(\.\d+)?([Zz]|[+-]([01]\d|2[0-3]):[0-5]\d))";
  if (value == "date") return addRegex("^" + date + "$", "a date such as 2030-01-31", checks);
  if (value == "date-time")
    return addRegex("^" + date + "[Tt]" + time + "$", "a time such as 2030-01-31T12:00:00Z", checks);
  if (value == "uuid") return addRegex("^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$", "a UUID", checks);
  return invalid(unexpectedValue("date, date-time or uuid", value).text + "; use pattern for other formats");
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
  if (value == true) checks.push_back({.kind = Check::Kind::UniqueItems, .problem = ": expected unique items"});
  return {};
}

}  // namespace

Check libraryCheck(Json fragment, std::string problem, Check::Report report) {
  return {
      .report = report, .fragment = std::make_shared<const Json>(std::move(fragment)), .problem = std::move(problem)};
}

Result<void> compileValueKeyword(const std::string& keyword, const Json& value, std::vector<Check>& checks) {
  if (keyword.starts_with("x-") || std::ranges::find(kAnnotations, keyword) != kAnnotations.end()) return {};
  if (keyword == "type") return addType(value, checks);
  if (keyword == "enum") return addEnum(value, checks);
  if (keyword == "const") return addEnum(Json::array({value}), checks);
  if (keyword == "multipleOf") return addMultipleOf(value, checks);
  if (keyword == "pattern") return addPattern(value, checks);
  if (keyword == "format") return addFormat(value, checks);
  if (keyword == "required") return addRequired(value, checks);
  if (keyword == "uniqueItems") return addUniqueItems(value, checks);
  for (const auto& limit : kLimitKeywords) {
    if (keyword == limit.keyword) return addLimit(limit, value, checks);
  }
  if (keyword == "patternProperties")
    return invalid(": this keyword is not supported; use propertyNames with additionalProperties");
  return invalid(": this keyword is unknown or not supported, so it would not be enforced; correct or remove it");
}

}  // namespace sse::schema
