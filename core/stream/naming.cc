#include "stream/naming.h"

#include <algorithm>
#include <vector>

#include "channel/position.h"
#include "sse/presence.h"
#include "stream/streamer.h"

namespace sse::stream {
namespace {

std::string vectorLine(std::string_view word, const std::vector<Identity>& ids) {
  std::string line = ": " + std::string(word);
  for (const auto& id : ids) line += id.number == 0 ? "" : " " + channel::identityText(id);
  return line + "\n";
}

}  // namespace

std::string channelLine(std::string_view channel) { return ": channel " + std::string(channel) + "\n"; }

std::string Naming::linesOf(const channel::Entry& entry) const {
  std::string lines;
  const auto name = [&](std::string_view channel) {
    if (isPresenceChannel(channel)) channel.remove_prefix(kPresenceOf.size());
    if (entry.moreChannels().empty() || channels->has(channel)) lines += channelLine(channel);
  };
  if (channels && !entry.channel().empty()) {
    name(entry.channel());
    forEachName(entry.moreChannels(), name);
  }
  if (identities) lines.append(": identity ").append(channel::identityText(entry.identity())).append("\n");
  return lines;
}

std::string Naming::begin(const channel::Journal& journal, const Start& start) {
  auto now = journal.checkpoint();
  if (journal.names().base() > 0) {
    now.highest = {journal.names().nameOf(std::max(now.position, start.after.value_or(0)))};
  } else {
    // Other nodes know the number of this node's newest event, and not its position.
    for (auto& id : now.highest) id.number = id.origin == journal.tag() ? journal.ownHead() : id.number;
  }
  current = vectorLine("current", now.highest);
  return start.had.empty() ? "" : vectorLine("had", start.had);
}

}  // namespace sse::stream
