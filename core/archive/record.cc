#include "archive/record.h"

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/name.h"
#include "base/utf8.h"
#include "publish/publication.h"
#include "sse/base64.h"

namespace sse::archive {
namespace {

using Json = nlohmann::json;
using Type = Record::Type;

constexpr std::string_view kFormatName = "sse-cluster-export";
constexpr std::string_view kVerificationEvent = "sse-cluster-verified";
constexpr std::uint64_t kFormatVersion = 1;
constexpr std::array<std::string_view, 7> kTypeNames{"event",    "run-start", "run-chunk", "run-end",
                                                     "deletion", "gap",       "value"};
/// Size limit for Record::about, which is stored in a mark. The relay carries marks of up to 1,024 bytes, of which the
/// fixed fields use 99.
constexpr std::size_t kMaxAboutBytes = 900;
/// Later than any real date, and small enough to be converted to microseconds.
constexpr std::uint64_t kMaxUnixMs = std::uint64_t{1} << 50U;

void appendName(std::string& line, std::string_view name) { line.append(",\"").append(name).append("\":"); }

void appendText(std::string& line, std::string_view name, std::string_view text) {
  appendName(line, name);
  base::appendJsonString(line, text);
}

void appendNumber(std::string& line, std::string_view name, std::uint64_t number) {
  appendName(line, name);
  line += std::to_string(number);
}

void appendList(std::string& line, std::string_view name, const std::vector<std::string>& items) {
  appendName(line, name);
  line += '[';
  for (const auto& item : items) {
    if (line.back() != '[') line += ',';
    base::appendJsonString(line, item);
  }
  line += ']';
}

/// Escapes text from the file for an error message.
std::string excerpt(std::string_view text) {
  constexpr std::size_t kMaxShown = 60;
  std::string shown;
  base::appendJsonString(shown, text.substr(0, kMaxShown));
  return shown;
}

/// Takes the fields of one line out of its JSON object, and remembers the first problem. A missing field has its type's
/// empty value.
class Fields {
 public:
  explicit Fields(std::string_view line) {
    // A valid line is at most an object of arrays. Discard anything deeper, so that a damaged line cannot exhaust
    // memory.
    const auto is_shallow = [this](int depth, Json::parse_event_t, const Json&) {
      if (depth > 2) fail("expected a JSON object without nested objects");
      return depth <= 2;
    };
    object_ = Json::parse(line, is_shallow, false);
    if (object_.is_object()) return;
    fail("expected a JSON object, got " + excerpt(line));
    object_ = Json::object();
  }

  [[nodiscard]] bool has(const char* name) const { return object_.contains(name); }

  std::optional<std::string> text(const char* name) {
    auto value = take(name, &Json::is_string, "a string");
    if (value.is_null()) return std::nullopt;
    return std::move(value.get_ref<std::string&>());
  }

  std::optional<std::uint64_t> number(const char* name, std::uint64_t max) {
    const auto value = take(name, &Json::is_number_unsigned, "a whole number");
    if (value.is_null()) return std::nullopt;
    if (value.get<std::uint64_t>() > max) fail(std::string(name) + ": expected at most " + std::to_string(max));
    return value.get<std::uint64_t>();
  }

  bool flag(const char* name) { return take(name, &Json::is_boolean, "true or false") == true; }

  std::vector<std::string> list(const char* name) {
    std::vector<std::string> items;
    for (const auto& item : take(name, &Json::is_array, "an array")) {
      if (!item.is_string()) fail(std::string(name) + ": expected only strings");
      items.push_back(item.is_string() ? item.get<std::string>() : "");
    }
    return items;
  }

  void fail(std::string text) {
    if (outcome_) outcome_ = invalid(std::move(text));
  }

  /// Returns the first problem. An unknown field is a problem too, because ignoring the field could lose data or expose
  /// data to the wrong readers.
  Result<void> finish() {
    if (!object_.empty()) fail("unexpected field " + excerpt(object_.begin().key()));
    return outcome_;
  }

 private:
  Json take(const char* name, bool (Json::*has_type)() const noexcept, const char* expected) {
    const auto found = object_.find(name);
    if (found == object_.end()) return nullptr;
    Json value = std::move(*found);
    object_.erase(found);
    if ((value.*has_type)()) return value;
    fail(std::string(name) + ": expected " + expected + ", got a value of type " + value.type_name());
    return nullptr;
  }

  Result<void> outcome_;
  Json object_;
};

void takeContent(Fields& fields, Record& record) {
  record.event = fields.text("event").value_or("");
  record.data = fields.text("data");
  if (record.data) return;
  if (const auto encoded = fields.text("data_base64")) {
    record.data = base64::decode(*encoded);
    if (base64::encode(*record.data) != *encoded) fields.fail("data_base64: expected base64 with padding");
  }
}

void takeEnding(Fields& fields, Record& record) {
  const auto reason = fields.text("reason").value_or("");
  for (const auto ending : {channel::Ending::Done, channel::Ending::Lost, channel::Ending::Stopped}) {
    if (reason == channel::nameOf(ending)) record.ending = ending;
  }
  if (record.ending == channel::Ending::None) {
    fields.fail("reason: expected done, lost or stopped, got " + excerpt(reason));
  }
  record.data = fields.text("detail");
  record.ended_ms = static_cast<std::int64_t>(fields.number("ended_ms", kMaxUnixMs).value_or(0));
}

void takeFieldsOfType(Fields& fields, Record& record) {
  switch (record.type) {
    case Type::Event:
      record.client = fields.text("client").value_or("");
      record.restricted = fields.flag("restricted");
      [[fallthrough]];
    case Type::Value:
      record.id = fields.text("id").value_or("");
      record.retry_ms = fields.number("retry", std::numeric_limits<std::uint64_t>::max());
      [[fallthrough]];
    case Type::RunChunk: return takeContent(fields, record);
    case Type::RunStart:
      record.about = fields.text("about").value_or("");
      record.ttl_ms = static_cast<std::uint32_t>(fields.number("ttl_ms", UINT32_MAX).value_or(0));
      return;
    case Type::RunEnd: return takeEnding(fields, record);
    case Type::Deletion:
    case Type::Gap: return;
  }
}

Result<void> checkRecipients(const Record& record) {
  const auto count = record.channels.size();
  const bool has_audience = record.restricted || !record.client.empty();
  const bool may_have_none = record.type == Type::Gap || (record.type == Type::Event && !has_audience);
  const bool may_have_several = record.type == Type::Event && record.client.empty();
  if ((count == 0 && !may_have_none) || (count > 1 && !may_have_several)) {
    return invalid("channels: expected one channel, got " + std::to_string(count));
  }
  if (record.restricted && !record.client.empty()) return invalid("expected either client or restricted, got both");
  std::set<std::string_view> seen;
  for (const auto& name : record.channels) {
    if (const auto checked = base::checkName(name); !checked) return invalid("channels: " + checked.error().text);
    if (!seen.insert(name).second) return invalid("channels: expected each channel once, got " + excerpt(name));
  }
  if (record.client.empty()) return {};
  if (const auto checked = base::checkName(record.client); !checked) return invalid("client: " + checked.error().text);
  return {};
}

Result<void> checkContent(const Record& record) {
  if (record.type == Type::Value && !record.data) return invalid("data: expected the value's data, got none");
  const bool is_about_valid =
      record.about.size() <= kMaxAboutBytes && record.about.starts_with('{') && Json::accept(record.about);
  if (!record.about.empty() && !is_about_valid) {
    return invalid("about: expected a JSON object of at most " + std::to_string(kMaxAboutBytes) + " bytes");
  }
  if (auto checked = publish::checkEvent(record.event); !checked) return checked;
  return record.id.empty() ? Result<void>() : publish::checkId(record.id);
}

}  // namespace

Record Record::verification(std::string_view channel) {
  return {.type = Type::RunChunk, .channels = {std::string(channel)}, .event = std::string(kVerificationEvent)};
}

bool Record::isVerification() const { return type == Type::RunChunk && !data && event == kVerificationEvent; }

std::string lineOf(const Header& header) {
  std::string line = R"({"type":"header")";
  appendText(line, "format", kFormatName);
  appendNumber(line, "version", kFormatVersion);
  appendNumber(line, "created_ms", static_cast<std::uint64_t>(header.created_ms));
  appendText(line, "node_version", header.node_version);
  appendList(line, "value_groups", header.value_groups);
  return line.append("}\n");
}

std::string lineOf(const Record& record) {
  std::string line = R"({"type":)";
  base::appendJsonString(line, kTypeNames.at(static_cast<std::size_t>(record.type)));
  appendList(line, "channels", record.channels);
  if (!record.client.empty()) appendText(line, "client", record.client);
  if (record.restricted) line += R"(,"restricted":true)";
  if (!record.id.empty()) appendText(line, "id", record.id);
  if (!record.event.empty()) appendText(line, "event", record.event);
  if (record.retry_ms) appendNumber(line, "retry", *record.retry_ms);
  if (!record.about.empty()) appendText(line, "about", record.about);
  if (record.ttl_ms != 0) appendNumber(line, "ttl_ms", record.ttl_ms);
  if (record.type == Type::RunEnd) {
    appendText(line, "reason", channel::nameOf(record.ending));
    if (record.data) appendText(line, "detail", *record.data);
    if (record.ended_ms > 0) appendNumber(line, "ended_ms", static_cast<std::uint64_t>(record.ended_ms));
  } else if (record.data && base::validUtf8(*record.data)) {
    appendText(line, "data", *record.data);
  } else if (record.data) {
    appendText(line, "data_base64", base64::encode(*record.data));
  }
  return line.append("}\n");
}

Result<Header> parseHeader(std::string_view line) {
  Fields fields(line);
  if (fields.text("type") != "header" || fields.text("format") != kFormatName) {
    const bool is_compressed = line.starts_with("\x1f\x8b") || line.starts_with("\x28\xb5\x2f\xfd");
    return invalid("expected a file written by sse-cluster export, got " +
                   (is_compressed ? "compressed data; decompress it first" : excerpt(line)));
  }
  const auto version = fields.number("version", std::numeric_limits<std::uint64_t>::max()).value_or(0);
  if (version != kFormatVersion) {
    return invalid("expected format version " + std::to_string(kFormatVersion) + ", got " + std::to_string(version) +
                   "; use the version of sse-cluster that wrote the file, or a later one");
  }
  Header header{.created_ms = static_cast<std::int64_t>(fields.number("created_ms", kMaxUnixMs).value_or(0)),
                .node_version = fields.text("node_version").value_or(""),
                .value_groups = fields.list("value_groups")};
  if (const auto finished = fields.finish(); !finished) return finished.error();
  return header;
}

Result<Record> parseRecord(std::string_view line) {
  Fields fields(line);
  const auto type = fields.text("type").value_or("");
  const auto* const found = std::ranges::find(kTypeNames, type);
  Record record;
  if (found == kTypeNames.end()) {
    fields.fail("type: expected a known type of record, got " + excerpt(type));
  } else {
    record.type = static_cast<Type>(found - kTypeNames.begin());
  }
  // The list is required, so that leaving it out cannot turn an event into a broadcast.
  if (!fields.has("channels")) fields.fail("channels: expected an array, got none");
  record.channels = fields.list("channels");
  takeFieldsOfType(fields, record);
  if (const auto finished = fields.finish(); !finished) return finished.error();
  if (const auto checked = checkRecipients(record); !checked) return checked.error();
  if (const auto checked = checkContent(record); !checked) return checked.error();
  return record;
}

}  // namespace sse::archive
