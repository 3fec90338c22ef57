#include "stream/naming.h"

#include <algorithm>
#include <vector>

#include "channel/position.h"
#include "sse/presence.h"

namespace sse::stream {
namespace {

std::string vectorLine(std::string_view word, const std::vector<Identity>& ids) {
  std::string line = ": " + std::string(word);
  for (const auto& id : ids) line += id.number == 0 ? "" : " " + channel::identityText(id);
  return line + "\n";
}

void appendNamingLines(std::string& lines, const StreamOptions& options, const channel::Entry& entry) {
  const auto name = [&](std::string_view channel) {
    if (isPresenceChannel(channel)) channel.remove_prefix(kPresenceOf.size());
    if (entry.moreChannels().empty() || options.named->has(channel)) appendChannelLine(lines, channel);
  };
  if (options.named && !entry.channel().empty()) {
    name(entry.channel());
    forEachName(entry.moreChannels(), name);
    if (options.restrictions && !entry.moreChannels().empty()) {
      lines += entry.kind() == EventKind::Restricted ? ": restricted true\n" : ": restricted false\n";
    }
  }
  if (options.identities) lines.append(": identity ").append(channel::identityText(entry.identity())).append("\n");
}

}  // namespace

void appendChannelLine(std::string& out, std::string_view channel) { out.append(": channel ").append(channel) += '\n'; }

std::string channelLine(std::string_view channel) {
  std::string line;
  appendChannelLine(line, channel);
  return line;
}

std::string namingLines(const StreamOptions& options, const channel::Entry& entry) {
  std::string lines;
  appendNamingLines(lines, options, entry);
  return lines;
}

std::string hadLine(const std::vector<Identity>& had) { return had.empty() ? "" : vectorLine("had", had); }

std::string currentLine(const channel::Journal& journal, std::uint64_t after) {
  auto now = journal.checkpoint();
  if (journal.names().followsLog()) {
    now.highest = {journal.names().nameOf(std::max(now.position, after))};
  } else {
    // For this node's own epoch, the checkpoint has the journal's position, which other nodes do not know. Report the
    // number of this node's newest event instead.
    for (auto& id : now.highest) id.number = id.origin == journal.tag() ? journal.ownHead() : id.number;
  }
  return vectorLine("current", now.highest);
}

const channel::EntryRef& NamedFrames::get(const StreamOptions& options, const channel::EntryRef& entry,
                                          std::string_view block) {
  Slot& slot = slots_[entry->position() % slots_.size()];
  const bool names = options.named != nullptr;
  const bool same_block = slot.block.data() == block.data() && slot.block.size() == block.size();
  if (same_block && slot.names == names && slot.identities == options.identities) return slot.frame;
  buffer_.clear();
  appendNamingLines(buffer_, options, *entry);
  buffer_ += block;
  slot = {entry, block, names, options.identities, channel::Entry::makeFrame(buffer_, entry->appendedAt())};
  return slot.frame;
}

}  // namespace sse::stream
