#include "transport/postgres/outbox_monitor.h"

#include <string>
#include <utility>

namespace sse::postgres::transport {
namespace {

constexpr const char* kOutboxUnread = "postgres-outbox-unread";
constexpr Duration kOutboxCheckInterval{5'000};
/// Longer than it takes another node to acquire the lease of one that has crashed.
constexpr Duration kMaxTimeWithoutReader{15'000};

/// Selects the outbox in the log's schema, or else the one in `public` unless that has a log of its own.
constexpr const char* kOutboxStatistics = R"(SELECT events.relnamespace::regnamespace::text AS schema,
  pg_stat_get_live_tuples(events.oid) AS waiting, pg_stat_get_tuples_updated(lease.oid) AS renewals
FROM pg_class log, pg_class events JOIN pg_class lease USING (relnamespace)
WHERE log.oid = to_regclass($1 || 'sse_log') AND events.relname = 'sse_events' AND lease.relname = 'sse_offset'
  AND (events.relnamespace = log.relnamespace OR (events.relnamespace = to_regnamespace('public')
    AND NOT EXISTS (SELECT FROM pg_class WHERE relname = 'sse_log' AND relnamespace = events.relnamespace)))
ORDER BY events.relnamespace <> log.relnamespace LIMIT 1)";

}  // namespace

OutboxMonitor::OutboxMonitor(Host& host, Session& session) : host_(host), session_(session) {}

void OutboxMonitor::poll() {
  const auto now = host_.loop().now();
  if (now < due_) return;
  // No node can renew the lease during a database outage.
  if (now > due_ + kOutboxCheckInterval) renewed_at_ = now;
  due_ = now + kOutboxCheckInterval;
  auto& link = session_.requests();
  const auto& schema = link.url().schema();
  const std::string prefix = schema.empty() ? "" : quoteIdentifier(schema) + ".";
  link.send({{Statement{kOutboxStatistics, {Parameter::text(prefix)}}}, [this](const Rows& rows) { onResult(rows); }});
}

void OutboxMonitor::onResult(const Rows& rows) {
  const auto now = host_.loop().now();
  const auto renewals = rows.integer(0, "renewals");
  if (std::exchange(renewals_, renewals) != renewals) renewed_at_ = now;
  const bool is_unread = rows.integer(0, "waiting") > 0 && now >= renewed_at_ + kMaxTimeWithoutReader;
  if (std::exchange(is_reported_, is_unread) == is_unread) return;
  if (!is_unread) return warnings_.clear();
  const auto text = "events from sse_publish are waiting in " + rows.text(0, "schema") +
                    ".sse_events, but no node reads that outbox; start the nodes with --input postgres; if they have "
                    "that option, see their warning postgres-away, and without that warning, check whether their input "
                    "is connected to another writable server, such as a former primary";
  host_.log().write(Level::Warning, kOutboxUnread, text);
  warnings_.tell(host_, {kOutboxUnread, text, ""});
}

}  // namespace sse::postgres::transport
