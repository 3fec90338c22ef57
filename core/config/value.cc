#include "config/value.h"

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

#include "base/utf8.h"
#include "config/units.h"
#include "sse/header.h"

namespace sse::config {
namespace {

using nlohmann::json;

constexpr std::size_t kShown = 80;
constexpr auto kNoMin = std::numeric_limits<std::int64_t>::min();
constexpr auto kNoMax = std::numeric_limits<std::int64_t>::max();

/// Shortens a value for a message, and hides the credentials of a URL that was passed to the wrong option.
std::string cut(std::string text) {
  const auto scheme_end = text.find("://");
  if (const auto at = text.rfind('@'); at != std::string::npos && scheme_end < at) {
    text = text.substr(0, scheme_end) + "://***" + text.substr(at);
  }
  if (text.size() > kShown) text = text.substr(0, kShown) + "...";
  return text;
}

std::string dump(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

std::string range(const Row& row, const std::function<std::string(std::int64_t)>& show) {
  const auto least = row.type == OptionType::Integer ? kNoMin : 0;
  if (row.min > least && row.max < kNoMax) return " from " + show(row.min) + " to " + show(row.max);
  if (row.min > least) return " of at least " + show(row.min);
  if (row.max < kNoMax) return " of at most " + show(row.max);
  return "";
}

std::string oneOf(const Row& row) {
  std::string text;
  for (const auto& choice : row.choices) {
    text += (text.empty() ? "" : &choice == &row.choices.back() ? " or " : ", ") + choice;
  }
  return text;
}

Error refused(const Row& row, const std::string& got, const std::string& advice = "") {
  const auto shown = row.secret ? "a secret value (not shown)" : cut(got);
  return {Code::InvalidArgument, "expected " + expectation(row) + ", got " + shown + advice};
}

Result<json> inRange(const Row& row, std::optional<std::int64_t> number, const std::string& got) {
  if (!number || *number < row.min || *number > row.max) return refused(row, got);
  return json(*number);
}

std::optional<bool> parseBoolean(std::string_view text) {
  const std::string word = lowered(text);
  constexpr std::array<std::string_view, 4> kYes{"true", "1", "yes", "on"};
  constexpr std::array<std::string_view, 4> kNo{"false", "0", "no", "off"};
  if (std::find(kYes.begin(), kYes.end(), word) != kYes.end()) return true;
  if (std::find(kNo.begin(), kNo.end(), word) != kNo.end()) return false;
  return std::nullopt;
}

/// Names that other programs have for what is a choice here.
constexpr std::array<std::pair<std::string_view, std::string_view>, 2> kOtherNames{
    {{"warn", "warning"}, {"err", "error"}}};

bool legalText(const Row& row, const std::string& text) {
  return base::validUtf8(text) &&
         (row.choices.empty() || std::find(row.choices.begin(), row.choices.end(), text) != row.choices.end());
}

/// The choice that `text` means, in any case; `text` as it is where it means none, or where any text is legal.
std::string choiceMeant(const Row& row, const std::string& text) {
  if (legalText(row, text)) return text;
  const auto find = [&row](std::string_view name) {
    return std::find_if(row.choices.begin(), row.choices.end(),
                        [name](const auto& choice) { return sameWithoutCase(choice, name); });
  };
  auto found = find(text);
  for (const auto& [other, name] : kOtherNames) {
    if (found == row.choices.end() && sameWithoutCase(text, other)) found = find(name);
  }
  return found == row.choices.end() ? text : *found;
}

Result<json> checkedString(const Row& row, const std::string& given) {
  const auto text = choiceMeant(row, given);
  if (text.empty()) return json();
  if (!base::validUtf8(text)) return invalid("expected " + expectation(row) + ", got invalid UTF-8");
  if (!legalText(row, text)) return refused(row, inQuotes(text));
  return json(text);
}

Result<json> checkedList(const Row& row, std::vector<std::string> items) {
  for (auto& item : items) {
    item = choiceMeant(row, item);
    if (item.empty() || !legalText(row, item)) return refused(row, inQuotes(item));
  }
  return items.empty() ? json() : json(items);
}

std::optional<std::int64_t> wholeNumber(const json& given) {
  if (given.is_number_unsigned()) {
    const auto number = given.get<std::uint64_t>();
    if (number > static_cast<std::uint64_t>(kNoMax)) return std::nullopt;
    return static_cast<std::int64_t>(number);
  }
  return given.is_number_integer() ? std::optional(given.get<std::int64_t>()) : std::nullopt;
}

Result<json> listFromJson(const Row& row, const json& given) {
  if (row.members) return objectsFromJson(row, given);
  if (given.is_string()) return checkedList(row, splitList(given.get<std::string>()));
  if (!given.is_array()) return refused(row, dump(given));
  std::vector<std::string> items;
  for (const auto& item : given) {
    if (!item.is_string()) return refused(row, "an item " + dump(item));
    items.push_back(item.get<std::string>());
  }
  return checkedList(row, items);
}

Result<json> scalarFromJson(const Row& row, const json& given) {
  switch (row.type) {
    case OptionType::Boolean:
      if (given.is_boolean()) return given;
      break;
    case OptionType::Integer:
      if (given.is_string() && parseNumber<std::int64_t>(given.get<std::string>())) {
        return refused(row, dump(given), "; write it without quotes");
      }
      return inRange(row, wholeNumber(given), dump(given));
    case OptionType::Duration:
      if (given.is_string()) return inRange(row, parseDuration(given.get<std::string>()), dump(given));
      if (wholeNumber(given) == 0) return inRange(row, 0, "0");
      if (given.is_number()) return refused(row, dump(given), "; write it as a string with a unit");
      break;
    case OptionType::Size:
      if (given.is_string()) return inRange(row, parseSize(given.get<std::string>()), dump(given));
      if (wholeNumber(given).value_or(-1) >= 0) return inRange(row, wholeNumber(given), dump(given));
      break;
    case OptionType::String:
      if (given.is_string()) return checkedString(row, given.get<std::string>());
      break;
    case OptionType::List: return listFromJson(row, given);
  }
  return refused(row, dump(given));
}

}  // namespace

std::string inQuotes(std::string_view text) { return dump(json(cut(std::string(text)))); }

std::string expectation(const Row& row) {
  switch (row.type) {
    case OptionType::Boolean: return "true or false";
    case OptionType::Integer:
      return "a whole number" + range(row, [](std::int64_t number) { return std::to_string(number); });
    case OptionType::Duration: return "a duration" + range(row, formatDuration) + " in ms, s, m, h or d (\"15s\")";
    case OptionType::Size: return "a size" + range(row, formatSize) + " in B, KiB, MiB or GiB (\"64MiB\")";
    case OptionType::String: return row.choices.empty() ? "text" : oneOf(row);
    case OptionType::List:
      if (row.members) return "a list of objects";
      return row.choices.empty() ? "a list of strings" : "a list of " + oneOf(row);
  }
  return "nothing";
}

bool isRestricted(const Row& row) {
  const bool number =
      row.type == OptionType::Integer || row.type == OptionType::Duration || row.type == OptionType::Size;
  return !row.choices.empty() || (number && (row.min != kNoMin || row.max != kNoMax));
}

Result<json> valueFromText(const Row& row, std::string_view text) {
  switch (row.type) {
    case OptionType::Boolean:
      if (const auto boolean = parseBoolean(text)) return json(*boolean);
      return refused(row, inQuotes(text));
    case OptionType::Integer: return inRange(row, parseNumber<std::int64_t>(text), inQuotes(text));
    case OptionType::Duration: return inRange(row, parseDuration(text), inQuotes(text));
    case OptionType::Size: return inRange(row, parseSize(text), inQuotes(text));
    case OptionType::String: return checkedString(row, std::string(text));
    case OptionType::List: return row.members ? objectsFromText(row, text) : checkedList(row, splitList(text));
  }
  return refused(row, inQuotes(text));
}

Result<json> valueFromJson(const Row& row, const json& given) {
  if (given.is_null()) return refused(row, "null", "; omit the key to use the default");
  if (given.is_object()) return refused(row, "an object");
  return scalarFromJson(row, given);
}

json defaultAsWritten(const Row& row) {
  if (!row.default_text) return nullptr;
  if (row.type == OptionType::Duration || row.type == OptionType::Size) return *row.default_text;
  return valueFromText(row, *row.default_text).value();
}

namespace {

/// Reads one item of the list.
class ItemReader {
 public:
  explicit ItemReader(const Registry& members) : members_(members) {
    for (const auto& row : members.rows()) {
      item_[row.key] = row.default_text ? valueFromText(row, *row.default_text).value() : json();
    }
  }

  Result<json> read(const json& given) {
    if (auto read = readObject("", given); !read) return read.error();
    const auto& required = members_.rows().front().key;
    if (item_[required].is_null()) return invalid("expected " + required + ", got none");
    return std::move(item_);
  }

 private:
  Result<void> readObject(const std::string& prefix, const json& object) {
    for (const auto& [name, value] : object.items()) {
      if (auto read = readMember(prefix + name, value); !read) return read;
    }
    return {};
  }

  Result<void> readMember(const std::string& key, const json& given) {
    const auto* row = members_.find(key);
    // Members of an unknown object are told by their whole key, which may have a near one.
    const bool unknown = row == nullptr && !given.empty();
    if (given.is_object() && (unknown || members_.isGroup(key))) return readObject(key + ".", given);
    if (row == nullptr) {
      const auto meant = members_.suggestion(key);
      return invalid(inQuotes(key) + ": unknown key" + (meant.empty() ? "" : "; did you mean " + meant + "?"));
    }
    auto value = valueFromJson(*row, given);
    if (!value) return invalid(row->key + ": " + value.error().text);
    item_[row->key] = *std::move(value);
    return {};
  }

  const Registry& members_;
  json item_ = json::object();
};

}  // namespace

Result<json> objectsFromJson(const Row& row, const json& given) {
  if (!given.is_array()) return invalid("expected " + expectation(row) + ", got " + inQuotes(given.type_name()));
  auto items = json::array();
  for (const auto& each : given) {
    const auto where = "item " + std::to_string(items.size() + 1) + ": ";
    if (!each.is_object()) return invalid(where + "expected an object, got " + inQuotes(each.type_name()));
    auto item = ItemReader(*row.members).read(each);
    if (!item) return invalid(where + item.error().text);
    items.push_back(*std::move(item));
  }
  return items.empty() ? json() : items;
}

Result<json> objectsFromText(const Row& row, std::string_view text) {
  const auto given = json::parse(text, nullptr, false);
  if (given.is_discarded()) return invalid("expected " + expectation(row) + " as JSON, got " + inQuotes(text));
  return objectsFromJson(row, given);
}

std::vector<Row> membersOf(const Row& row) {
  std::vector<Row> members;
  if (!row.members) return members;
  for (auto member : row.members->rows()) {
    member.key = row.key + "[]." + member.key;
    members.push_back(std::move(member));
  }
  return members;
}

}  // namespace sse::config
