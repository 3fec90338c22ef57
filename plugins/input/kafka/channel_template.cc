#include "input/kafka/channel_template.h"

#include <algorithm>
#include <utility>

#include "input/kafka/record_format.h"

namespace sse::kafka {
namespace {

/// The unreserved characters of RFC 3986.
bool isUnreserved(char c) {
  const bool is_alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  return is_alphanumeric || c == '-' || c == '.' || c == '_' || c == '~';
}

bool isSeparator(char c) { return !isUnreserved(c) && c != '%'; }

bool isAsciiSeparator(char c) { return isSeparator(c) && static_cast<unsigned char>(c) < 0x80; }

void appendEncoded(std::string& channel, std::string_view value) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  for (const char c : value) {
    const auto byte = static_cast<unsigned char>(c);
    if (isUnreserved(c)) {
      channel += c;
    } else {
      channel += {'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
}

}  // namespace

Result<ChannelTemplate> ChannelTemplate::parse(std::string_view text) {
  if (text.empty()) return invalid("kafka.channel: expected a template such as orders/{key}, got an empty string");
  // Raw values can contain any non-ASCII character, so those cannot separate them.
  const auto is_separator = text.find("{raw:") == std::string_view::npos ? isSeparator : isAsciiSeparator;
  ChannelTemplate result;
  for (auto open = text.find_first_of("{}"); open != std::string_view::npos; open = text.find_first_of("{}")) {
    const auto close = std::min(text.find('}', open), text.size() - 1);
    const std::string name(text.substr(open, close - open + 1));
    auto placeholder = parsePlaceholder(name);
    if (!placeholder) {
      return invalid("kafka.channel: expected {topic}, {key}, {json:key}, {key.FIELD} or {header.NAME}, " +
                     ("or a raw form such as {raw:key}, got " + name));
    }
    placeholder->prefix = text.substr(0, open);
    // The operator chooses the topics, so a leading {topic} needs no separator.
    const bool is_trusted = placeholder->field == Field::Topic && result.placeholders_.empty();
    if (!is_trusted && std::ranges::none_of(placeholder->prefix, is_separator)) {
      return invalid("kafka.channel: expected a separator such as / or : before " + name +
                     ", so that a record cannot select an unrelated channel; for example, use orders/{key}");
    }
    result.placeholders_.push_back(std::move(*placeholder));
    text.remove_prefix(close + 1);
  }
  result.suffix_ = text;
  for (const char c : result.example("", "")) {
    if (isAsciiSeparator(c) && result.reserved_.find(c) == std::string::npos) result.reserved_ += c;
  }
  return result;
}

std::optional<ChannelTemplate::Placeholder> ChannelTemplate::parsePlaceholder(std::string_view text) {
  const auto skip = [&text](std::string_view expected) {
    const bool is_found = text.starts_with(expected);
    if (is_found) text.remove_prefix(expected.size());
    return is_found;
  };
  if (!skip("{") || !text.ends_with('}')) return std::nullopt;
  text.remove_suffix(1);
  if (text == "topic") return Placeholder{"", Field::Topic, ""};
  const bool is_raw = skip("raw:");
  if (text == "key") return Placeholder{"", Field::Key, "", is_raw};
  if (text == "json:key") return Placeholder{"", Field::Key, "", is_raw, true};
  const bool is_header = skip("header.");
  if ((!is_header && !skip("key.")) || text.empty()) return std::nullopt;
  return Placeholder{"", is_header ? Field::Header : Field::Key, std::string(text), is_raw, !is_header};
}

Result<std::string> ChannelTemplate::expand(const Lookup& lookup) const {
  std::string channel;
  for (const auto& placeholder : placeholders_) {
    auto value = lookup(placeholder.field, placeholder.name);
    if (value.empty()) {
      const auto missing = placeholder.field == Field::Header ? "the header " + placeholder.name : "a key";
      return invalid("kafka.channel: expected a record with " + missing + ", but it is missing or empty");
    }
    Result<std::string> field = std::string();
    if (placeholder.is_json) {
      field = placeholder.name.empty() ? keyScalar(value) : keyField(value, placeholder.name);
      if (!field) return field.error();
      value = *field;
    }
    if (const auto appended = append(channel, placeholder, value); !appended) return appended.error();
  }
  channel += suffix_;
  return channel;
}

Result<void> ChannelTemplate::append(std::string& channel, const Placeholder& placeholder,
                                     std::string_view value) const {
  const auto is_reserved = [this](char c) {
    return static_cast<unsigned char>(c) < ' ' || reserved_.find(c) != std::string::npos;
  };
  channel += placeholder.prefix;
  if (!placeholder.is_raw) {
    appendEncoded(channel, value);
  } else if (std::ranges::none_of(value, is_reserved)) {
    channel += value;
  } else {
    return invalid("kafka.channel: a raw value contains a control character or one of \"" + reserved_ +
                   "\", so it could select another channel; change the value, or use the placeholder without raw:");
  }
  return {};
}

std::string ChannelTemplate::example(std::string_view topic, std::string_view filler) const {
  std::string channel;
  for (const auto& each : placeholders_)
    channel.append(each.prefix).append(each.field == Field::Topic ? topic : filler);
  return channel + suffix_;
}

bool ChannelTemplate::uses(Field field) const {
  return std::ranges::any_of(placeholders_, [field](const Placeholder& each) { return each.field == field; });
}

}  // namespace sse::kafka
