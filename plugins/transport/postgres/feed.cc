#include "transport/postgres/feed.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sse/log_status.h"
#include "sse/messages.h"

namespace sse::postgres::transport {

Feed::Feed(Host& host, Session& session, Callbacks callbacks)
    : host_(host),
      session_(session),
      callbacks_(std::move(callbacks)),
      recoveries_(host.metrics().counter("sse_postgres_recoveries_total",
                                         "database crashes, failovers and restores that caused a gap")),
      wakeups_(host, session.feed(), [this] { wake(); }),
      pacer_(host.loop(), [this] { read(); }) {}

void Feed::start(std::uint64_t after_notice) {
  last_notice_ = after_notice;
  target_ = UINT64_MAX;
  is_current_ = false;
  is_reading_ = false;
  wakeups_.start();
  wake();
}

void Feed::wake() {
  is_stale_ = true;
  read();
}

void Feed::expect(std::uint64_t number) {
  if (number > session_.reached() && !wakeups_.isListening()) wake();
}

void Feed::read() {
  if (!is_stale_ || is_reading_ || pacer_.isPaused() || !session_.isOpen()) return;
  is_stale_ = false;
  is_reading_ = true;
  pacer_.started();
  auto& link = session_.feed();
  link.send({link.call("feed", {session_.token(), numberParameter(session_.reached()), numberParameter(last_notice_)}),
             [this](const Rows& rows) { onResult(ReadResult::of(rows, session_.epoch())); },
             [this](const SqlError& error) { session_.fail(error); }});
}

void Feed::onResult(ReadResult result) {
  const auto presence_count = std::ranges::count(result.notices, RowKind::Presence, &Notice::kind);
  pacer_.finished(std::max(result.batch.events.size(), static_cast<std::size_t>(presence_count)), result.has_more);
  deliver(result);
  target_ = std::min(target_, result.has_more ? result.newest : result.upto);
  if (!is_current_ && result.upto >= target_) {
    is_current_ = true;
    was_ever_current_ = true;
    callbacks_.current();
  }
  is_reading_ = false;
  is_stale_ = is_stale_ || result.has_more;
  read();
}

void Feed::deliver(ReadResult& result) {
  auto& bus = host_.bus();
  // Notices come first. A stream that starts in between then receives a presence join twice instead of missing it.
  for (auto& [kind, text] : result.notices) {
    if (kind == RowKind::Lookup) {
      bus.publish(LookupArrived{std::move(text)});
    } else {
      bus.publish(NoticeArrived{std::move(text)});
    }
  }
  last_notice_ = std::max(last_notice_, result.last_notice);

  for (const auto& event : result.batch.events) {
    if (event.kind != EventKind::Hole || !was_ever_current_) continue;
    recoveries_.add();
    std::string text =
        "the database may have lost events in a crash, a failover or a restore, so clients receive a gap";
    if (!survivorOf(event)) text += "; to keep runs intact next time, run the output of `sse-cluster sql --log` again";
    host_.log().write(Level::Warning, "postgres-log-recovered", text, {{"number", std::to_string(event.id.number)}});
  }
  PeerEvents message{.peer = "postgres", .batch = std::move(result.batch), .hole = {}};
  if (result.lost > session_.reached()) message.hole = Identity{session_.epoch(), result.lost};
  if (message.hole || !message.batch.events.empty()) bus.publish(std::move(message));
  session_.advanceTo(result.upto);
  callbacks_.delivered();
}

}  // namespace sse::postgres::transport
