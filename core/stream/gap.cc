#include "stream/gap.h"

#include "base/json_text.h"
#include "channel/position.h"
#include "sse/channel_pattern.h"

namespace sse::stream {

std::string shownId(const channel::Entry& entry) {
  constexpr std::string_view kField = "id: ";
  const auto line = entry.block().substr(kField.size());
  return std::string(line.substr(0, line.find('\n')));
}

std::string idLine(const Identity& place) { return "id: " + channel::identityText(place) + "\n"; }

void addPositionEvent(std::string& lines, std::string_view id) {
  lines.append("id: ").append(id).append("\nevent: sse-cluster-position\ndata: {}\n\n");
}

std::string gapLines(std::string_view channel, std::string_view last_event_id, std::string_view reason,
                     const channel::Extent& extent) {
  std::string block = "event: gap\ndata: {\"channel\":";
  base::appendJsonString(block, ChannelPattern::shown(channel));
  block += ",\"last_event_id\":";
  base::appendJsonString(block, last_event_id);
  block += ",\"reason\":";
  base::appendJsonString(block, reason);
  block += ",\"oldest_id\":";
  if (extent.oldest) {
    base::appendJsonString(block, shownId(*extent.oldest));
  } else {
    block += "null";
  }
  return block + "}\n\n";
}

std::string_view gapReasonIn(std::string_view lines) {
  // Quotes are escaped in JSON strings, so neither a channel name nor an ID can contain this text.
  constexpr std::string_view kKey = R"(,"reason":")";
  const auto key = lines.find(kKey);
  if (key == std::string_view::npos) return {};
  lines.remove_prefix(key + kKey.size());
  return lines.substr(0, lines.find('"'));
}

std::vector<std::string_view> gapDataIn(std::string_view lines) {
  constexpr std::string_view kField = "\ndata: ";
  std::vector<std::string_view> objects;
  for (auto field = lines.find(kField); field != std::string_view::npos; field = lines.find(kField)) {
    lines.remove_prefix(field + kField.size());
    objects.push_back(lines.substr(0, lines.find('\n')));
  }
  return objects;
}

}  // namespace sse::stream
