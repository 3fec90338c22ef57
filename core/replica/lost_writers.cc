#include "replica/lost_writers.h"

#include <utility>

namespace sse::replica {
namespace {

/// A longer interval between ticks means that the process was suspended, and has not read what writers sent meanwhile.
constexpr Duration kStoodStill{1000};
constexpr Duration kCatchingUp{2000};
constexpr Duration kAskLogEvery{1000};
/// A log that responds more slowly than this is treated as unreachable. A faster log is assumed to store the marks that
/// writers have already sent before it stores this node's End.
constexpr Duration kSlowAnswer{3000};

}  // namespace

void LostWriters::tick(bool marks_wait) {
  auto& journal = appender_.shared().journal;
  const auto now = appender_.loop().now();
  const bool stood_still = now - std::exchange(ticked_, now) > kStoodStill;
  if (stood_still || !appender_.check(publish::Source::Lost)) unsure_until_ = now + kCatchingUp;
  // Dropping an End here is safe, because takeOverdue() returns it again after a second if the run is still overdue.
  const bool sure = now >= unsure_until_ && !marks_wait && in_flight_ == 0 && refused_.empty();
  for (auto& end : journal.runs().takeOverdue()) {
    if (sure) overdue_.push_back({std::move(end)});
  }
  if (!appender_.shared().hasLog()) return append(std::exchange(overdue_, {}));
  if (asking_) {
    if (now - asked_ > kSlowAnswer) restartTimeouts();
  } else if (!refused_.empty()) {
    if (in_flight_ == 0 && now - asked_ >= kAskLogEvery) probe();
  } else if (!overdue_.empty() || (now - asked_ >= kAskLogEvery && journal.listing().totals().runs.written > 0)) {
    askLog();
  }
}

void LostWriters::askLog() {
  asking_ = true;
  asked_ = appender_.loop().now();
  appender_.catchUp([this, ends = std::exchange(overdue_, {})](bool current) {
    asking_ = false;
    const bool away = !current || appender_.loop().now() - asked_ > kSlowAnswer;
    if (std::exchange(log_away_, away) || away) return restartTimeouts();
    append(ends);
  });
}

void LostWriters::probe() {
  asked_ = appender_.loop().now();
  ++in_flight_;
  const auto pause = channel::entryOf(refused_, channel::PauseMark{.nonce = appender_.shared().random()});
  appender_.append({{pause}}, publish::Source::Lost, [this](std::size_t /*index*/, const channel::Submission& outcome) {
    --in_flight_;
    if (outcome.identity.number != 0) refused_.clear();
    restartTimeouts();
  });
}

void LostWriters::append(publish::Submissions ends) {
  if (ends.empty()) return;
  in_flight_ += ends.size();
  appender_.append(std::move(ends), publish::Source::Lost,
                   [this](std::size_t /*index*/, const channel::Submission& outcome) {
                     --in_flight_;
                     if (!outcome.problem || outcome.isLeftOut()) return;
                     if (appender_.shared().hasLog()) refused_ = outcome.entry->channel();
                     restartTimeouts();
                   });
}

void LostWriters::restartTimeouts() {
  overdue_.clear();
  appender_.shared().journal.runs().restartTimeouts(base::microseconds(appender_.loop().now()));
}

}  // namespace sse::replica
