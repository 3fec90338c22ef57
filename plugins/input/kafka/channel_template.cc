#include "input/kafka/channel_template.h"

#include <algorithm>
#include <utility>

namespace sse::kafka {
namespace {

/// The unreserved characters of RFC 3986.
bool isUnreserved(char c) {
  const bool is_alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  return is_alphanumeric || c == '-' || c == '.' || c == '_' || c == '~';
}

bool isSeparator(char c) { return !isUnreserved(c) && c != '%'; }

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
  constexpr std::string_view kHeader = "{header.";
  if (text.empty()) return invalid("kafka.channel: expected a template such as orders/{key}, got an empty string");
  ChannelTemplate result;
  for (auto open = text.find_first_of("{}"); open != std::string_view::npos; open = text.find_first_of("{}")) {
    const auto close = std::min(text.find('}', open), text.size() - 1);
    const std::string name(text.substr(open, close - open + 1));
    Placeholder placeholder{std::string(text.substr(0, open)), name == "{topic}" ? Field::Topic : Field::Key, ""};
    if (name.starts_with(kHeader) && name.ends_with('}') && name.size() > kHeader.size() + 1) {
      placeholder.field = Field::Header;
      placeholder.header = name.substr(kHeader.size(), name.size() - kHeader.size() - 1);
    } else if (name != "{topic}" && name != "{key}") {
      return invalid("kafka.channel: expected {topic}, {key} or {header.NAME}, got " + name);
    }
    // The operator chooses the topics, so a leading {topic} needs no separator.
    const bool is_trusted = placeholder.field == Field::Topic && result.placeholders_.empty();
    if (!is_trusted && std::ranges::none_of(placeholder.prefix, isSeparator)) {
      return invalid("kafka.channel: expected a separator such as / or : before " + name +
                     ", so that a record cannot select an unrelated channel; for example, use orders/{key}");
    }
    result.placeholders_.push_back(std::move(placeholder));
    text.remove_prefix(close + 1);
  }
  result.suffix_ = text;
  return result;
}

Result<std::string> ChannelTemplate::expand(const Lookup& lookup) const {
  std::string channel;
  for (const auto& [prefix, field, header] : placeholders_) {
    const auto value = lookup(field, header);
    if (value.empty()) {
      const auto missing = field == Field::Header ? "the header " + header : "a key";
      return invalid("kafka.channel: expected a record with " + missing + ", but it is missing or empty");
    }
    channel += prefix;
    appendEncoded(channel, value);
  }
  channel += suffix_;
  return channel;
}

}  // namespace sse::kafka
