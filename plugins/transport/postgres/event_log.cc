#include "transport/postgres/event_log.h"

#include <algorithm>
#include <cstdint>

namespace sse::postgres::transport {
namespace {

/// A short `postgres.timeout` limits how long publishers wait, but must not make a slow query end the session.
constexpr Duration kMinQueryTimeout{10'000};

}  // namespace

EventLog::EventLog(Host& host, UrlOption& url, const LogConfig& config)
    : host_(host),
      health_(host),
      session_(host, url, std::max(config.timeout, kMinQueryTimeout),
               {.entered = [this](const Session::Entry& entry) { onEntered(entry); },
                .failed = [this](const SqlError& error) { onFailed(error); },
                .notified = [this] { feed_.wake(); }}),
      feed_(host, session_, {.delivered = [this] { onDelivered(); }, .current = [this] { onCurrent(); }}),
      appender_(host, session_, health_, config.timeout, [this](std::uint64_t number) { feed_.expect(number); }),
      history_(host, session_, [this](std::uint64_t number) { feed_.expect(number); }),
      values_(host, session_),
      maintenance_(host, session_, config),
      url_change_(host, url, session_, [this] { feed_.listenAgain(); }) {
  session_.connect();
}

void EventLog::stop() {
  url_change_.cancel();
  health_.stop();
}

void EventLog::onEntered(const Session::Entry& entry) {
  if (entry.has_changed) appender_.changeLog();
  history_.pause();
  feed_.start(entry.newest_notice);
}

void EventLog::onDelivered() {
  // If the log has lost events that this node had read, the feed's first result starts with the hole.
  history_.resume();
  appender_.delivered();
}

void EventLog::onCurrent() {
  values_.open();
  health_.connected();
  host_.bus().publish(LogChanged{LogChanged::State::Current, session_.epoch(), session_.reached()});
  appender_.open();
  maintenance_.run();
  url_change_.check();  // in case of a reload while the session was connecting
}

void EventLog::onFailed(const SqlError& error) {
  feed_.stop();
  history_.resume();
  appender_.close();
  values_.close();
  url_change_.cancel();
  health_.disconnected(error);
}

}  // namespace sse::postgres::transport
