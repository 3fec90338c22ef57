#include "transport/disk/visibility.h"

#include "transport/disk/format.h"

namespace sse::disk {

bool Visibility::isFor(const ChannelNames& channels, const StatementRun& row) {
  const auto number = row.number(0);
  const auto kind = kindOf(row.number(1));
  const auto column = row.text(2);
  if (kind == EventKind::Hole || column.empty()) return true;
  if (!hasChannelList(kind)) return channels.contains(column) && !isDeleted(column, number);
  bool found = false;
  // Also check the table `also`, which has a row for each channel of such an event. When version 0.1.0 preview 2
  // deletes a channel, it removes the channel's row there, but leaves its name in the event's channel list.
  forEachName(column, [&](std::string_view name) {
    found = found || (channels.contains(name) && !isDeleted(name, number) && selectNumber(also_, name, number) != 0);
  });
  return found;
}

}  // namespace sse::disk
