#include "auth/jwt/deny_rows.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "auth/jwt/claims.h"
#include "sse/file.h"
#include "sse/units.h"
#include "sse/unix_time.h"

namespace sse::jwt {
namespace {

constexpr const char* kExpectedArray =
    R"(expected a JSON array such as ["anna", {"sub": "bob", "issued_before": 1790000000}], or [] to ban nobody)";

/// Converts the forms that databases and `date` print, such as `2027-01-31 12:00:00+01` and `…+0100`, to RFC 3339.
std::string toRfc3339(std::string text) {
  constexpr std::size_t kDateSize = 10;
  if (text.size() <= kDateSize) return text;
  if (text[kDateSize] == ' ') text[kDateSize] = 'T';
  const auto sign = text.find_first_of("+-", kDateSize);
  if (sign == std::string::npos) return text;
  if (text.size() - sign == 3) text += "00";
  if (text.size() - sign == 5) text.insert(sign + 3, ":");
  return text;
}

/// Returns the time of a Unix timestamp in seconds, or of a date and time with a time zone.
std::optional<Time> denyTimeFrom(const nlohmann::json& value) {
  std::optional<double> seconds;
  if (value.is_number()) seconds = value.get<double>();
  if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    seconds = parseNumber<double>(text);
    if (!seconds) return timeFrom(toRfc3339(text));
  }
  if (seconds && *seconds >= 0 && *seconds <= kLatestUnixTime) return fromUnixTime(*seconds);
  return std::nullopt;
}

/// Describes a syntax error without quoting the file, which may be a secret file that was named by mistake.
std::string describeSyntaxError(std::string_view text, std::size_t bytes_read) {
  if (bytes_read > text.size()) return "the file ends before its array is closed; " + std::string(kExpectedArray);
  const auto before = text.substr(0, bytes_read - 1);
  const auto last = before.find_last_not_of(" \t\r\n");
  const bool closes = text[bytes_read - 1] == ']' || text[bytes_read - 1] == '}';
  const bool trailing_comma = closes && last != std::string_view::npos && before[last] == ',';
  return "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ": " +
         (trailing_comma ? "expected a value; remove the comma before the bracket"
                         : "invalid JSON; " + std::string(kExpectedArray));
}

/// Turns the events of the JSON parser into rows. Each method returns false to stop the parser.
class DenyRowReader final : public nlohmann::json_sax<nlohmann::json> {
 public:
  DenyRowReader(std::string_view text, const std::function<bool(const DenyRow&)>& add) : text_(text), add_(add) {}

  [[nodiscard]] const std::string& problem() const { return problem_; }

  bool null() override { return value(nullptr); }
  bool boolean(bool flag) override { return value(flag); }
  bool number_integer(number_integer_t number) override { return value(number); }
  bool number_unsigned(number_unsigned_t number) override { return value(number); }
  bool number_float(number_float_t number, const string_t& /*text*/) override { return value(number); }
  bool string(string_t& text) override { return value(text); }
  bool binary(binary_t& /*bytes*/) override { return false; }
  bool end_array() override { return true; }

  bool start_array(std::size_t /*size*/) override {
    if (place_ != Place::Outside) return value(nlohmann::json::array());
    place_ = Place::InArray;
    return true;
  }

  bool start_object(std::size_t /*size*/) override {
    if (place_ != Place::InArray) return value(nlohmann::json::object());
    place_ = Place::InRow;
    return true;
  }

  bool key(string_t& name) override {
    key_ = name;
    const unsigned bit = name == "sub" ? 1U : name == "issued_before" ? 2U : name == "until" ? 4U : 0U;
    if (bit == 0) return fail("expected the keys sub, issued_before and until, got \"" + name.substr(0, 64) + '"');
    if ((seen_keys_ & bit) != 0) return fail(name + ": expected this key only once");
    seen_keys_ |= bit;
    return true;
  }

  bool end_object() override {
    place_ = Place::InArray;
    return row_.identity.empty() ? fail("expected the key sub, with the user's identity") : finishRow();
  }

  bool parse_error(std::size_t bytes_read, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    problem_ = describeSyntaxError(text_, bytes_read);
    return false;
  }

 private:
  enum class Place : std::uint8_t { Outside, InArray, InRow };

  bool value(const nlohmann::json& found) {
    if (place_ == Place::Outside) {
      problem_ = kExpectedArray;
      return false;
    }
    if (place_ == Place::InArray) return setIdentity(found) && finishRow();
    if (key_ == "sub") return setIdentity(found);
    return setTime(found, key_ == "until" ? row_.until : row_.issued_before);
  }

  bool setIdentity(const nlohmann::json& found) {
    auto identity = identityFrom(found);
    if (!identity) return fail("sub: " + identity.error().text);
    row_.identity = std::move(*identity);
    return true;
  }

  bool setTime(const nlohmann::json& found, Time& time) {
    // A database exports an empty column as null.
    if (found.is_null()) return true;
    const auto read = denyTimeFrom(found);
    if (!read) {
      return fail(key_ + ": expected a Unix time in seconds, or a time with a time zone such as 2027-01-31T12:00:00Z");
    }
    time = *read;
    return true;
  }

  bool finishRow() {
    if (!add_(row_)) return fail("reading was interrupted");
    row_ = {};
    seen_keys_ = 0;
    ++row_number_;
    return true;
  }

  bool fail(const std::string& text) {
    problem_ = "row " + std::to_string(row_number_) + ": " + text;
    return false;
  }

  const std::string_view text_;
  const std::function<bool(const DenyRow&)>& add_;
  Place place_ = Place::Outside;
  DenyRow row_;
  std::size_t row_number_ = 1;
  std::string key_;
  unsigned seen_keys_ = 0;
  std::string problem_;
};

}  // namespace

Result<void> readDenyRows(std::string_view text, const std::function<bool(const DenyRow&)>& add) {
  // The parser treats a zero byte as the end of the text, and would ignore the rest.
  if (text.find('\0') != std::string_view::npos) return invalid("expected text in UTF-8, found a zero byte");
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) {
    return invalid("the file is empty; " + std::string(kExpectedArray));
  }
  constexpr bool kStrict = true;
  constexpr bool kAllowComments = true;
  const auto json = withoutHashLines(text);
  DenyRowReader reader(json, add);
  if (nlohmann::json::sax_parse(json, &reader, nlohmann::json::input_format_t::json, kStrict, kAllowComments))
    return {};
  return invalid(reader.problem());
}

}  // namespace sse::jwt
