#include "replica/ordered_log.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "replica/saved_values.h"

namespace sse::replica {
namespace {

/// Long enough for a reconnect. After that, publishers are better served by another node.
constexpr Duration kFlushWhileUnavailable{1'000};
/// How many positions ahead of the journal are remembered. One that does not fit is assumed to be lost if any skipped
/// range begins below it, which can cause an unnecessary gap.
constexpr std::size_t kMaxResumedAhead = 4'096;
/// No node lags this far. The limit keeps an invented ID from using up the journal's positions: see passResumedAhead.
constexpr std::uint64_t kMaxDistanceAhead = std::uint64_t{1} << 40U;

}  // namespace

OrderedLog::OrderedLog(Parts parts)
    : parts_(std::move(parts)),
      untracked_resumes_(
          parts_.metrics.counter("sse_log_resumes_untracked_total",
                                 "resumes ahead of this node whose position there was no room to remember")),
      implausible_resumes_(parts_.metrics.counter("sse_log_resumes_implausible_total",
                                                  "resumes that received a gap because their ID was too far ahead")),
      availability_(parts_.bus, parts_.metrics),
      appends_(parts_.bus, parts_.control, parts_.metrics),
      pages_(parts_.journal.names(), parts_.bus, parts_.control, parts_.metrics),
      catch_ups_(parts_.journal, pages_, parts_.bus, parts_.control),
      run_recovery_(parts_.journal, pages_, parts_.bus, parts_.control),
      run_evictions_(parts_.journal, parts_.bus, parts_.control, parts_.log, parts_.metrics),
      on_changed_(parts_.bus.subscribe<LogChanged>([this](const LogChanged& message) { onLogChanged(message); })),
      on_skipped_(
          parts_.bus.subscribe<LogRangesSkipped>([this](const LogRangesSkipped& message) { onSkipped(message); })) {
  if (parts_.journal.values() == nullptr) return;
  values_ =
      std::make_unique<SavedValues>(SavedValues::Parts{parts_.journal, pages_, catch_ups_, parts_.bus, parts_.control,
                                                       parts_.log, parts_.metrics, parts_.alone, parts_.random});
}

OrderedLog::~OrderedLog() = default;

void OrderedLog::flush(Duration limit, std::function<void()> done) {
  const auto for_appends = availability_.isUp() ? limit : std::min(limit, kFlushWhileUnavailable);
  appends_.flush(for_appends, [this, until = parts_.control.now() + limit, done = std::move(done)] {
    if (!values_) return done();
    const auto left = std::chrono::ceil<Duration>(until - parts_.control.now());
    values_->flush(std::max(left, Duration()), done);
  });
}

void OrderedLog::reaches(std::uint64_t position, std::function<void(bool reaches)> done) {
  if (position > parts_.journal.head() + kMaxDistanceAhead) {
    implausible_resumes_.add();
    return done(false);
  }
  pages_.reaches(position, [this, position, done = std::move(done)](bool reaches) {
    if (reaches) noteResumedAhead(position);
    done(reaches);
  });
}

void OrderedLog::noteResumedAhead(std::uint64_t position) {
  resumed_ahead_.erase(resumed_ahead_.begin(), resumed_ahead_.upper_bound(parts_.journal.head()));
  if (resumed_ahead_.size() < kMaxResumedAhead) {
    resumed_ahead_.insert(position);
  } else if (!resumed_ahead_.contains(position)) {
    untracked_resumes_.add();
    highest_untracked_ = std::max(highest_untracked_, position);
  }
}

/// Moves the journal past all streams before another log begins. A stream that stayed ahead would miss the gap with
/// which that log starts, and its first events.
void OrderedLog::passResumedAhead() {
  auto& journal = parts_.journal;
  const auto highest = std::max(highest_untracked_, resumed_ahead_.empty() ? 0 : *resumed_ahead_.rbegin());
  if (highest <= journal.head()) return;
  journal.appendHole(journal.names().nameOf(highest), true, base::microseconds(parts_.control.now()));
}

/// During an outage, clients resume from positions that nobody can check. If one of those turns out to be lost, its
/// stream is already open, and only a gap for all streams reaches it.
void OrderedLog::onSkipped(const LogRangesSkipped& message) {
  auto& journal = parts_.journal;
  journal.setSkipped(message);
  for (const auto& range : message.ranges) {
    const auto after = journal.names().positionOf({message.log, range.after});
    const auto before = journal.names().positionOf({message.log, range.before});
    if (!after || !before || journal.head() >= *before) continue;
    const auto known = std::max(*after, journal.head());
    const auto next = resumed_ahead_.upper_bound(known);
    const bool is_lost = next != resumed_ahead_.end() && *next < *before;
    if (!is_lost && highest_untracked_ <= known) continue;
    journal.appendHole({message.log, range.before}, false, base::microseconds(parts_.control.now()));
  }
}

void OrderedLog::recover(std::vector<std::string> channels, std::function<void(bool known)> done) {
  parts_.control.post([this, channels = std::move(channels), done = std::move(done)] {
    const auto open = std::make_shared<std::size_t>(channels.size());
    for (const auto& channel : channels) {
      run_recovery_.add(channel, [open, done](bool known) {
        if (*open == 0) return;
        *open = known ? *open - 1 : 0;
        if (*open == 0) done(known);
      });
    }
  });
}

void OrderedLog::catchUp(std::function<void(bool current)> done) {
  parts_.control.post([this, done = std::move(done)] { catch_ups_.add(done); });
}

void OrderedLog::read(Wanted wanted, std::function<void(Page)> done) {
  pages_.read(std::move(wanted),
              [this, done = std::move(done)](Page page) { run_recovery_.whenValidated(std::move(page), done); });
}

void OrderedLog::onLogChanged(const LogChanged& message) {
  if (message.state == LogChanged::State::Entered) {
    parts_.log.write(Level::Info, "log-entered", "event numbers are now assigned by the transport's event log",
                     {{"log", std::string(text(message.log))}, {"after", std::to_string(message.after)}});
    passResumedAhead();
    return parts_.journal.follow(message.log, message.after, base::microseconds(parts_.control.now()));
  }
  availability_.noteRead();
  if (std::exchange(filled_, true)) return;
  const auto serve = [this] {
    current_ = true;
    parts_.current();
  };
  values_ ? values_->start(serve) : serve();
}

}  // namespace sse::replica
