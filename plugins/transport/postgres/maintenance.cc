#include "transport/postgres/maintenance.h"

#include <utility>

#include "sse/messages.h"
#include "sse/values.h"

namespace sse::postgres::transport {
namespace {

constexpr const char* kMaintenanceFailed = "postgres-maintenance-failed";
constexpr Duration kMaintenanceInterval{1'000};

}  // namespace

Maintenance::Maintenance(Host& host, Session& session, const LogConfig& config)
    : host_(host),
      session_(session),
      config_(config),
      outbox_monitor_(host, session),
      bytes_(host.metrics().gauge("sse_postgres_log_bytes", "estimated size of the event log, including indexes")),
      oldest_age_(host.metrics().gauge("sse_postgres_oldest_event_age_seconds", "age of the oldest event in the log")),
      pending_deletions_(host.metrics().gauge("sse_postgres_pending_deletions",
                                              "deleted channels whose events are hidden but not yet erased")),
      values_lag_(host.bus().wanted(CopyAnswered::kTopic)),
      subscription_(
          host.bus().subscribe<CopyLagChanged>([this](const CopyLagChanged& now) { values_lag_ = now.lags; })) {}

void Maintenance::run() {
  if (!session_.isOpen()) return;
  timer_ = host_.loop().after(kMaintenanceInterval, [this] { run(); });
  if (std::exchange(is_running_, true)) return;
  outbox_monitor_.poll();
  auto& link = session_.requests();
  const auto max_age = Parameter::bigint(values_lag_ ? 0 : config_.max_age.count());
  link.send({link.call("maintain", {session_.token(), max_age, numberParameter(config_.max_bytes)}),
             [this](const Rows& rows) { onResult(rows); }, [this](const SqlError& error) { onFailed(error); }});
}

void Maintenance::onResult(const Rows& rows) {
  is_running_ = false;
  bytes_.set(rows.integer(0, "bytes"));
  oldest_age_.set(rows.integer(0, "oldest_age_seconds"));
  pending_deletions_.set(rows.integer(0, "pending_deletions"));
  if (!std::exchange(problem_, {}).empty()) host_.bus().publish(WarningEnded{kMaintenanceFailed, ""});
  if (rows.isTrue(0, "has_more")) run();
}

void Maintenance::onFailed(const SqlError& error) {
  is_running_ = false;
  if (!session_.isOpen()) return;
  const auto text = "old and deleted events cannot be removed from PostgreSQL: " + error.message;
  if (std::exchange(problem_, text) != text) host_.log().write(Level::Warning, kMaintenanceFailed, text);
  host_.bus().publish(Warned{kMaintenanceFailed, text, ""});
}

}  // namespace sse::postgres::transport
