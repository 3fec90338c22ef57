#include "replica/ordered_log.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "replica/saved_values.h"

namespace sse::replica {
namespace {

/// How long a stopping node waits for pending publishes while the log is unavailable. It is long enough for a
/// reconnect. After that, publishers are better served by another node.
constexpr Duration kFlushWhileUnavailable{1'000};

}  // namespace

OrderedLog::OrderedLog(Parts parts)
    : parts_(std::move(parts)),
      availability_(parts_.bus, parts_.metrics),
      appends_(parts_.bus, parts_.control, parts_.metrics),
      pages_(parts_.journal.names(), parts_.bus, parts_.control, parts_.metrics),
      catch_ups_(parts_.journal, pages_, parts_.bus, parts_.control),
      lag_(parts_.journal, pages_, parts_.bus, parts_.control, parts_.metrics),
      run_recovery_(parts_.journal, pages_, parts_.bus, parts_.control, parts_.metrics),
      run_evictions_(parts_.journal, pages_, parts_.bus, parts_.control, parts_.log, parts_.metrics),
      resumes_ahead_(parts_.journal, pages_, parts_.bus, parts_.control, parts_.metrics),
      retention_(
          {parts_.journal.names(), pages_, parts_.bus, parts_.control, parts_.log, parts_.metrics, parts_.unix_ms}),
      slow_storage_(parts_.bus, parts_.control, parts_.log),
      on_changed_(parts_.bus.subscribe<LogChanged>([this](const LogChanged& message) { onLogChanged(message); })),
      on_events_(parts_.bus.subscribe<PeerEvents>([this](const PeerEvents& /*message*/) { explainUnreadNumbers(); })) {
  pages_.useHoles([&runs = parts_.journal.runs()](std::uint64_t position) { return runs.holeCovering(position); });
  appends_.onLatency([this](Duration took) { slow_storage_.noteWrite(took); });
  lag_.onRoundTrip([this](Duration took) { slow_storage_.noteRead(took); });
  if (parts_.journal.values() == nullptr) return;
  values_ =
      std::make_unique<SavedValues>(SavedValues::Parts{parts_.journal, pages_, catch_ups_, parts_.bus, parts_.control,
                                                       parts_.log, parts_.metrics, parts_.alone, parts_.random});
}

OrderedLog::~OrderedLog() = default;

void OrderedLog::checkStorage() {
  slow_storage_.tick(availability_.isUp());
  if (!availability_.isUp()) return retention_.tick(std::nullopt);
  retention_.tick(parts_.alone ? parts_.control.now() : lag_.currentAsOf());
}

void OrderedLog::flush(Duration limit, std::function<void()> done) {
  const auto for_appends = availability_.isUp() ? limit : std::min(limit, kFlushWhileUnavailable);
  appends_.flush(for_appends, [this, until = parts_.control.now() + limit, done = std::move(done)] {
    if (!values_) return done();
    const auto left = std::chrono::ceil<Duration>(until - parts_.control.now());
    values_->flush(std::max(left, Duration()), done);
  });
}

void OrderedLog::recover(std::vector<std::string> channels, std::function<void(bool known)> done,
                         channel::Requester requester) {
  struct Progress {
    std::size_t open;
    std::function<void(bool known)> done;
  };
  const auto progress = std::make_shared<Progress>(Progress{channels.size(), std::move(done)});
  const auto on_recovered = [progress](bool known) {
    if (progress->open == 0) return;
    progress->open = known ? progress->open - 1 : 0;
    if (progress->open == 0) progress->done(known);
  };
  parts_.control.post([this, on_recovered, channels = std::move(channels), requester = std::move(requester)] {
    for (const auto& channel : channels) run_recovery_.add(channel, on_recovered, requester);
  });
}

void OrderedLog::catchUp(std::function<void(bool current)> done) {
  parts_.control.post([this, done = std::move(done)] { catch_ups_.add(done); });
}

void OrderedLog::read(Wanted wanted, std::function<void(Page)> done) {
  // A page is charged only after the waits below, because they need reads of their own.
  auto deliver = [this, done = std::move(done)](Page page) {
    pages_.charge(page);
    done(std::move(page));
  };
  pages_.read(std::move(wanted), [this, done = std::move(deliver)](Page page) {
    if (page.first_missing == 0) return run_recovery_.whenValidated(std::move(page), done);
    // The page may omit events because of a deletion that the journal does not have yet. If that arrived after the
    // stream had caught up, the stream would count as having received those events.
    catch_ups_.add([this, page = std::move(page), done](bool current) {
      current ? run_recovery_.whenValidated(page, done) : done({.failed = true});
    });
  });
}

void OrderedLog::explainUnreadNumbers() {
  if (is_explaining_ || !filled_ || !availability_.isUp()) return;
  const auto ticket = parts_.journal.unexplainedNumbers();
  if (ticket == 0) return;
  is_explaining_ = true;
  catch_ups_.add([this, ticket](bool current) {
    is_explaining_ = false;
    if (!current) return;
    parts_.journal.explainNumbers(ticket);
    explainUnreadNumbers();
  });
}

void OrderedLog::onLogChanged(const LogChanged& message) {
  if (message.state == LogChanged::State::Entered) {
    parts_.log.write(Level::Info, "log-entered", "event numbers are now assigned by the transport's event log",
                     {{"log", std::string(text(message.log))}, {"after", std::to_string(message.after)}});
    resumes_ahead_.leaveLog();
    // `follow` makes the journal forget all runs, so recover the open runs that have readers. Otherwise no node would
    // end such a run if its writer never returns.
    const auto awaited = parts_.journal.runs().awaited();
    parts_.journal.follow(message.log, message.after, base::microseconds(parts_.control.now()));
    for (const auto& channel : awaited) run_recovery_.addInBackground(channel);
    return;
  }
  availability_.noteRead();
  const bool was_filled = std::exchange(filled_, true);
  explainUnreadNumbers();
  if (was_filled) return;
  const auto serve = [this] {
    current_ = true;
    parts_.current();
  };
  values_ ? values_->start(serve) : serve();
}

}  // namespace sse::replica
