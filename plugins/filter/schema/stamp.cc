#include "filter/schema/stamp.h"

#include <re2/re2.h>
#include <utility>

namespace sse::schema {
namespace {

// These functions scan text that is known to be a valid JSON object.

constexpr std::string_view kJsonSpace = " \t\r\n";

/// Returns the offset after the string that starts at `at`.
std::size_t skipString(std::string_view data, std::size_t at) {
  for (++at; data[at] != '"'; ++at) {
    if (data[at] == '\\') ++at;
  }
  return at + 1;
}

/// Returns the offset of the comma or brace that follows the member's value at `at`.
std::size_t skipValue(std::string_view data, std::size_t at) {
  for (std::size_t depth = 0; depth > 0 || (data[at] != ',' && data[at] != '}');) {
    if (data[at] == '{' || data[at] == '[') ++depth;
    if (data[at] == '}' || data[at] == ']') --depth;
    at = data[at] == '"' ? skipString(data, at) : at + 1;
  }
  return at;
}

bool spellsField(std::string_view literal, const std::string& field) {
  if (literal.find('\\') == std::string_view::npos) return literal.substr(1, literal.size() - 2) == field;
  return Json::parse(literal).get_ref<const std::string&>() == field;
}

/// Replaces the value of `field`, which the object must have.
std::string replaceValue(std::string_view data, const std::string& field, const std::string& value) {
  for (std::size_t end = 0;;) {
    const auto key = data.find('"', end);
    const auto key_end = skipString(data, key);
    const auto begin = data.find_first_not_of(kJsonSpace, data.find(':', key_end) + 1);
    end = data.find_last_not_of(kJsonSpace, skipValue(data, begin) - 1) + 1;
    if (spellsField(data.substr(key, key_end - key), field))
      return std::string(data).replace(begin, end - begin, value);
  }
}

std::string appendMember(std::string_view data, const std::string& key, const std::string& value) {
  const auto end = data.find_last_not_of(kJsonSpace, data.rfind('}') - 1) + 1;
  std::string result;
  result.reserve(data.size() + key.size() + value.size() + 2);
  result.append(data.substr(0, end)).append(data[end - 1] == '{' ? "" : ",");
  result.append(key).append(":").append(value).append(data.substr(end));
  return result;
}

}  // namespace

Stamp::Stamp(std::string field) : field_(std::move(field)), quoted_field_(Json(field_).dump()) {
  RE2::Options options;
  options.set_literal(true);
  options.set_case_sensitive(false);
  any_case_ = std::make_shared<const RE2>(field_, options);
}

Result<std::string> Stamp::apply(std::string_view data, Json& document, std::string_view identity) const {
  if (!document.is_object()) return invalid(std::string("data: expected a JSON object, got ") + document.type_name());
  // Some decoders, such as those of Go and ASP.NET, ignore case and would read "User" as "user".
  for (const auto& member : document.get_ref<const Json::object_t&>()) {
    if (member.first != field_ && RE2::FullMatch(member.first, *any_case_)) {
      return invalid("data" + pointerSegment(member.first) + ": this name differs only in case from " + quoted_field_ +
                     ", which holds the publisher; remove the field");
    }
  }
  Json user = identity;
  std::string value;
  try {
    value = user.dump();
  } catch (const Json::type_error&) {
    return invalid("data" + pointerSegment(field_) + ": expected the publisher's identity to be UTF-8");
  }
  auto stamped =
      document.contains(field_) ? replaceValue(data, field_, value) : appendMember(data, quoted_field_, value);
  document[field_] = std::move(user);
  return stamped;
}

}  // namespace sse::schema
