#include "input/postgres/reader.h"

#include <algorithm>
#include <utility>

namespace sse::postgres {
namespace {

constexpr long long kOldestSeconds = 1'000'000'000;  ///< caps a row's age, which could overflow the nanosecond clock

}  // namespace

Reader::Reader(Host& host, Connection& connection, const Statements& statements)
    : host_(host),
      connection_(connection),
      statements_(statements),
      page_(host,
            [this](const Settled& page) {
              settled_.add(page);
              step();
            }),
      inspector_(host),
      reading_(host.metrics().gauge("sse_postgres_reading", "1 on the node that reads the outbox table")),
      lag_(host.metrics().gauge("sse_postgres_lag_seconds",
                                "age of the first row in the batch that is being published")),
      kept_(host.metrics().gauge("sse_postgres_kept_rows",
                                 "published rows that remain in the table because the node cannot reach any peer")),
      reach_changed_(host.bus().subscribe<ReachChanged>([this](const ReachChanged& message) {
        cut_off_ = message.cut_off;
        step();
      })) {}

/// After an outage the lease has expired. Its last holder knows which rows it has published, so other nodes wait to let
/// it reacquire the lease.
void Reader::begin(bool notified) {
  if (polite_until_ != Clock::time_point()) polite_until_ = now() + kLease;
  notified_ = notified;
  begun_ = true;
  due_ = now();
  step();
}

void Reader::interrupt() {
  polite_until_ = now();
  begun_ = false;
  timer_.cancel();
  hold(false);
}

void Reader::wake() {
  if (!holds_) return;
  due_ = now();
  event_at_ = now();
  step();
}

void Reader::leave() {
  leaving_ = true;
  step();
}

void Reader::step() {
  timer_.cancel();
  if (!begun_ || !connection_.idle() || (leaving_ && !holds_)) return;
  const auto kept = cut_off_ ? settled_.size() : 0;
  kept_.set(static_cast<std::int64_t>(kept));
  inspector_.reportKept(kept > 0);
  if (!leaving_ && now() >= inspection_due_) return inspect();
  if (!holds_) return now() >= due_ ? takeLease() : stepAt(due_);
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now() - oldest_at_);
  lag_.set(page_.busy() ? waited.count() : 0);
  const auto lease = wantedLease();
  if (hasRowsToDelete() || lease != lease_ || now() >= renewed_at_ + kRenew) return save(lease);
  if (page_.busy()) return stepAt(std::min(renewed_at_ + kRenew, now() + kQuiet));
  now() >= due_ ? read() : stepAt(due_);
}

void Reader::stepAt(Clock::time_point when) {
  timer_ = host_.loop().after(std::chrono::ceil<Duration>(when - now()), [this] { step(); });
}

Lease Reader::wantedLease() const {
  Lease lease{.asleep = notified_ && now() >= event_at_ + kQuiet, .log = inspector_.log()};
  if (cut_off_ || (page_.busy() && now() >= page_at_ + kStalled)) lease.hold = Lease::Hold::Yielding;
  if (leaving_ && !page_.busy() && !hasRowsToDelete()) lease.hold = Lease::Hold::GivenUp;
  return lease;
}

void Reader::inspect() {
  inspection_due_ = now() + kReview;
  connection_.run(statements_.inspect(), [this](const Rows& found) {
    inspector_.report(found);
    if (!inspector_.isDisconnected()) return step();
    connection_.run(statements_.reportSplit(), [this](const Rows&) { step(); });
  });
}

void Reader::takeLease() {
  renewed_at_ = now();
  const bool may = now() >= polite_until_;
  connection_.run(statements_.takeLease(may, may && !cut_off_), [this](const Rows& rows) {
    due_ = now() + kQuiet;
    if (rows.isTrue(0, "emptied")) return repairOffset();
    if (!rows.isTrue(0, "taken")) return step();
    if (rows.isTrue(0, "restored")) {
      host_.log().write(Level::Warning, "postgres-restored",
                        "the tables were restored from a dump, so all of their rows will be published as new");
    }
    host_.log().write(Level::Info, "postgres-reading", "this node is now reading the outbox table");
    hold(true);
    wake();
  });
}

void Reader::repairOffset() {
  connection_.run(statements_.repairOffset(), [this](const Rows&) {
    const Warned warned{
        "postgres-emptied",
        "sse_offset was emptied, and its row has been recreated; events that were queued in sse_events may be lost",
        ""};
    host_.log().write(Level::Warning, warned.id, warned.text);
    host_.bus().publish(warned);
    step();
  });
}

/// A periodic scan of the whole table finds rows that the cursor has already passed, because a row security policy hid
/// them or replication added them. The scan also visits deleted rows that are not vacuumed yet, so it is limited to 1%
/// of the time.
void Reader::read() {
  const bool passes = now() >= pass_due_ && cursor_.between() && settled_.size() == 0;
  if (passes) cursor_ = {};
  due_ = now() + (lease_.asleep ? kQuiet : pollEvery());
  const auto statement = statements_.readPage(cursor_, connection_.converts());
  connection_.run(statement, [this, passes, asked_at = now()](const Rows& rows) {
    if (passes) pass_due_ = now() + std::max<Clock::duration>(kReview, (now() - asked_at) * 100);
    // If the lease has expired, this process was stalled, and another node may already have published the page.
    if (now() < renewed_at_ + kLease) receive(rows);
    step();
  });
}

/// Resets the cursor after a failover: a connection pooler keeps the connection open, but the new server may reuse
/// transaction IDs.
void Reader::receive(const Rows& rows) {
  const auto server = rows.text(0, "server");
  if (rows.isTrue(0, "ahead") || (!server_.empty() && server != server_)) return rewind();
  server_ = server;
  const auto upto = rows.text(0, "upto");
  const int size = rows.has(0, "id") ? rows.size() : 0;
  const bool more = size == kPageRows || (size > 0 && rows.text(0, "found") != std::to_string(size));
  if (more || !cursor_.between()) due_ = now();
  cursor_ = more ? Cursor{cursor_.past, upto, rows.text(size - 1, "id")} : Cursor{upto, upto};
  if (size == 0) return;
  oldest_at_ = now() - std::chrono::seconds(std::min(std::stoll(rows.text(0, "age")), kOldestSeconds));
  event_at_ = now();
  page_at_ = now();
  due_ = std::min(due_, now() + pollEvery());
  page_.begin(rows);
}

/// The lease is written only when necessary. Each write creates a version of its row, and PostgreSQL cannot vacuum
/// those versions while an older snapshot is open.
void Reader::save(const Lease& lease) {
  const bool renews = lease != lease_ || lease.hold != Lease::Hold::Firm || now() >= renewed_at_ + kRenew;
  const auto statement = statements_.save(hasRowsToDelete() ? settled_.pop() : Settled(), renews ? &lease : nullptr);
  connection_.run(statement, [this, lease, renews, asked_at = now()](const Rows& rows) {
    if (rows.isTrue(0, "stuck")) {
      return connection_.fail("published rows were not deleted; look for a policy or a trigger on sse_events");
    }
    // Behind a connection pooler, nothing else reveals a failover while a page is being retried.
    if (page_.isBoundToOtherServer(rows.text(0, "server"))) {
      page_.cancel();
      rewind();
    }
    if (!renews) return step();
    renewed_at_ = asked_at;
    const bool held = rows.isTrue(0, "held");
    if (!held && lease_.hold == Lease::Hold::Yielding) polite_until_ = now() + kLease;
    lease_ = lease;
    if (!held || lease.hold == Lease::Hold::GivenUp) hold(false);
    step();
  });
}

void Reader::hold(bool holds) {
  holds_ = holds;
  reading_.set(holds ? 1 : 0);
  lag_.set(0);
  lease_ = {};
  page_.cancel();
  rewind();
  due_ = now() + kQuiet;
}

void Reader::rewind() {
  cursor_ = {};
  server_.clear();
  settled_.clear();
  due_ = now();
}

}  // namespace sse::postgres
