#include "filter/schema/rules_file.h"

#include <algorithm>
#include <re2/re2.h>
#include <string>
#include <utility>

#include "filter/schema/schema_compiler.h"
#include "filter/schema/strict_json.h"
#include "sse/file.h"

namespace sse::schema {
namespace {

constexpr std::size_t kMaxFileDepth = 128;
constexpr std::size_t kLargestMaxBytes = 1UL << 20;

// The errors of these functions have the form `POINTER: problem`, with a JSON Pointer relative to `value`.

bool isNonEmptyString(const Json& value) { return value.is_string() && !value.get_ref<const std::string&>().empty(); }

Result<void> readNames(const Json& value, std::vector<std::string>& names) {
  if (!value.is_array() || !std::all_of(value.begin(), value.end(), isNonEmptyString))
    return unexpectedValue("an array of non-empty strings", value);
  names = value.get<std::vector<std::string>>();
  return {};
}

Result<void> readFlag(const Json& value, bool& flag) {
  if (!value.is_boolean()) return unexpectedValue("true or false", value);
  flag = value.get<bool>();
  return {};
}

/// Such a name is valid, but it is most likely a mistake that leaves the intended channel unchecked.
void warnAboutPadding(const std::string& name, Rule& rule) {
  static const RE2 padding(R"(^[\pZ\p{Cc}\p{Cf}]|[\pZ\p{Cc}\p{Cf}]$)");
  if (!RE2::PartialMatch(name, padding)) return;
  rule.warnings.push_back("/channels: " + Json(name).dump(-1, ' ', true) +
                          " starts or ends with white space or an invisible character, so the rule does not apply to "
                          "channels without that character; remove it");
}

Result<void> readChannels(const Json& value, Rule& rule) {
  std::vector<std::string> names;
  if (auto listed = readNames(value, names); !listed) return listed;
  for (auto& name : names) {
    // {sub} is a placeholder in permissions, but not in rules. Here it would be matched literally, so the channels that
    // the operator meant would stay unchecked.
    if (name.find("{sub}") != std::string::npos) return invalid(": {sub} cannot be used here; write * in its place");
    warnAboutPadding(name, rule);
    if (name.find('*') == std::string::npos) {
      rule.channels.push_back(std::move(name));
      continue;
    }
    auto pattern = ChannelPattern::wildcard(name);
    if (!pattern) return invalid(": " + pattern.error().text);
    rule.patterns.push_back(std::move(*pattern));
  }
  return {};
}

Result<void> readSchema(const Json& value, Rule& rule) {
  auto compiled = compileSchema(value);
  if (!compiled) return compiled.error();
  for (const auto& warning : compiled->warnings) rule.warnings.push_back("/schema" + warning);
  auto validator = Validator::create(std::move(*compiled));
  if (!validator) return validator.error();
  rule.validator = std::move(*validator);
  return {};
}

Result<void> readStamp(const Json& value, Rule& rule) {
  if (!isNonEmptyString(value)) return unexpectedValue("the name of a field", value);
  const auto& field = value.get_ref<const std::string&>();
  // A stamp writes the publisher's identity into a top-level field only. Reject a path, whose author would wrongly
  // expect a nested field to be protected.
  if (field.find_first_of("./") != std::string::npos)
    return unexpectedValue("the name of a top-level field, without . or /", value);
  rule.stamp.emplace(field);
  return {};
}

Result<void> readRuleField(const std::string& key, const Json& value, Rule& rule) {
  if (key == "channels") return readChannels(value, rule);
  if (key == "schema") return readSchema(value, rule);
  if (key == "stamp") return readStamp(value, rule);
  if (key == "events") return readNames(value, rule.events);
  if (key == "trusted_users") return readNames(value, rule.trusted_users);
  if (key == "trusted_inputs") return readNames(value, rule.trusted_inputs);
  if (key == "allow_id") return readFlag(value, rule.allow_id);
  if (key == "allow_removal") return readFlag(value, rule.allow_removal);
  if (key == "allow_runs") return readFlag(value, rule.allow_runs);
  if (key == "max_bytes") {
    if (!value.is_number_unsigned() || value == 0 || value > kLargestMaxBytes)
      return unexpectedValue("a whole number from 1 to " + std::to_string(kLargestMaxBytes), value);
    rule.max_bytes = value.get<std::size_t>();
    return {};
  }
  return invalid(
      ": unknown field; expected channels, schema, stamp, events, max_bytes, allow_id, allow_removal, "
      "allow_runs, trusted_users or trusted_inputs");
}

/// Detects the common case of a schema that forbids the field for the publisher's identity, and so rejects every event.
bool forbidsField(const Json& schema, const std::string& field) {
  if (!schema.is_object() || schema.value("additionalProperties", Json()) != false) return false;
  return !schema.contains("patternProperties") && !schema.value("properties", Json::object()).contains(field);
}

Result<Rule> readRule(const Json& entry) {
  if (!entry.is_object()) return unexpectedValue("an object", entry);
  Rule rule;
  std::string problems;
  for (const auto& [key, value] : entry.items()) {
    if (const auto field = readRuleField(key, value, rule); !field)
      appendProblems(problems, pointerSegment(key), field.error().text);
  }
  if (entry.value("channels", Json::array()) == Json::array())
    appendProblems(problems, "/channels", R"(: expected at least one channel or pattern, such as "chat/*")");
  if (!entry.contains("stamp") && !entry.contains("schema"))
    appendProblems(problems, "", ": expected schema, stamp or both, got neither");
  if (rule.stamp && entry.contains("schema") && forbidsField(entry["schema"], entry["stamp"].get<std::string>())) {
    appendProblems(problems, "/schema",
                   ": the schema validates the stamped data, so add " + entry["stamp"].dump() + " to its properties");
  }
  if (!problems.empty()) return invalid(problems);
  return rule;
}

}  // namespace

Result<std::vector<Rule>> parseRules(std::string_view text) {
  const auto file = parseStrictly(withoutHashLines(text), {.max_depth = kMaxFileDepth, .comments = true});
  if (!file) return invalid(file.error().text.substr(file.error().text.starts_with(": ") ? 2 : 0));
  if (!file->is_object() || file->size() != 1 || !file->contains("rules") || !file->at("rules").is_array())
    return invalid(R"(expected {"rules": [{"channels": ["chat/*"], "schema": {...}, "stamp": "user"}, ...]})");
  std::vector<Rule> rules;
  std::string problems;
  for (const auto& [index, entry] : file->at("rules").items()) {
    if (auto rule = readRule(entry)) {
      rules.push_back(std::move(*rule));
    } else {
      appendProblems(problems, "/rules/" + index, rule.error().text);
    }
  }
  if (!problems.empty()) return invalid(problems);
  return rules;
}

}  // namespace sse::schema
