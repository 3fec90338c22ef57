#include "transport/postgres/read_result.h"

#include <memory>
#include <string_view>

#include "transport/postgres/link.h"

namespace sse::postgres::transport {
namespace {

EventView eventAt(const Rows& rows, int row, std::int64_t kind, const Identity& id) {
  EventView event;
  event.id = id;
  // An unknown kind becomes a gap, so that it is neither skipped silently nor sent to the wrong subscribers.
  const bool is_known = kind <= static_cast<std::int64_t>(EventKind::Restricted);
  event.kind = is_known ? static_cast<EventKind>(kind) : EventKind::Hole;
  if (is_known) event.body = rows.bytes(row, "body");
  if (event.kind == EventKind::Hole) return event;
  const auto channels = rows.bytes(row, "channels");
  const auto end = channels.find('\n');
  event.channel = channels.substr(0, end);
  if (end != std::string_view::npos) event.more_channels = channels.substr(end + 1);
  event.client = rows.bytes(row, "client");
  event.publisher_id = rows.bytes(row, "publisher_id");
  // Only the database may detect duplicates. The journal would still remember the keys that a failover has lost.
  if (const auto idempotency = rows.bytes(row, "idempotency"); isMark(idempotency)) event.idempotency = idempotency;
  return event;
}

}  // namespace

ReadResult ReadResult::of(const Rows& rows, const Tag& epoch) {
  ReadResult result;
  result.batch.storage = std::make_shared<Rows>(rows);
  for (int row = 0; row < rows.size(); ++row) {
    const auto kind = rows.integer(row, "kind");
    const auto number = numberAt(rows, row, "number");
    if (kind >= 0) {
      result.batch.events.push_back(eventAt(rows, row, kind, {epoch, number}));
      continue;
    }
    switch (static_cast<RowKind>(kind)) {
      case RowKind::Presence:
      case RowKind::Lookup:
        result.notices.push_back({static_cast<RowKind>(kind), rows.text(row, "body")});
        result.last_notice = number;
        break;
      case RowKind::Lost: result.lost = number; break;
      case RowKind::Upto: result.upto = number; break;
      case RowKind::More:
        result.has_more = true;
        result.newest = number;
        break;
    }
  }
  return result;
}

}  // namespace sse::postgres::transport
