#include "replica/resumes_ahead.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace sse::replica {
namespace {

/// Maximum number of resume positions that are remembered. Further positions are tracked only by their maximum. If the
/// log skips a range of numbers that begins below that maximum, a gap is appended, which may be unnecessary.
constexpr std::size_t kMaxResumedAhead = 4'096;
/// A position further ahead of the journal than this is rejected, since no node lags that far. leaveLog advances the
/// journal to the highest accepted position, so without a limit, an invented ID could use up all positions.
constexpr std::uint64_t kMaxDistanceAhead = std::uint64_t{1} << 40U;

}  // namespace

ResumesAhead::ResumesAhead(channel::Journal& journal, LogPages& pages, Bus& bus, const Loop& control, Metrics& metrics)
    : journal_(journal),
      pages_(pages),
      control_(control),
      untracked_(metrics.counter("sse_log_resumes_untracked_total",
                                 "resumes ahead of this node whose position there was no room to remember")),
      implausible_(metrics.counter("sse_log_resumes_implausible_total",
                                   "resumes that received a gap because their ID was too far ahead")),
      on_skipped_(bus.subscribe<LogRangesSkipped>([this](const LogRangesSkipped& message) { onSkipped(message); })) {}

void ResumesAhead::check(std::uint64_t position, std::function<void(bool reaches)> done, channel::Requester requester) {
  if (position > journal_.head() + kMaxDistanceAhead) {
    implausible_.add();
    return done(false);
  }
  auto on_result = [this, position, requester, done = std::move(done)](bool reaches) {
    if (reaches && !requester.hasLeft()) remember(position);
    done(reaches);
  };
  pages_.reaches(position, std::move(on_result), std::move(requester));
}

void ResumesAhead::remember(std::uint64_t position) {
  positions_.erase(positions_.begin(), positions_.upper_bound(journal_.head()));
  if (positions_.size() < kMaxResumedAhead) {
    positions_.insert(position);
  } else if (!positions_.contains(position)) {
    untracked_.add();
    highest_untracked_ = std::max(highest_untracked_, position);
  }
}

void ResumesAhead::leaveLog() {
  waiting_gaps_.clear();
  const auto highest = std::max(highest_untracked_, positions_.empty() ? 0 : *positions_.rbegin());
  if (highest <= journal_.head()) return;
  journal_.appendHole(journal_.names().nameOf(highest), true, base::microseconds(control_.now()));
}

void ResumesAhead::onSkipped(const LogRangesSkipped& message) {
  journal_.setSkipped(message);
  waiting_gaps_.clear();  // the message lists all skipped ranges; another storage crash may have merged some
  for (const auto& range : message.ranges) {
    const auto after = journal_.names().positionOf({message.log, range.after});
    const auto before = journal_.names().positionOf({message.log, range.before});
    if (!after || !before || journal_.head() >= *before) continue;
    const auto known = std::max(*after, journal_.head());
    const auto next = positions_.upper_bound(known);
    const bool is_lost = next != positions_.end() && *next < *before;
    if (!is_lost && highest_untracked_ <= known) continue;
    // Once the gap is appended, the journal ignores events with lower numbers. The gap therefore waits until the
    // journal has the events before the skipped range, which survived the storage crash.
    waiting_gaps_.insert_or_assign(range.after, Identity{message.log, range.before});
    if (journal_.head() >= *after) appendGap();
  }
}

std::optional<std::size_t> ResumesAhead::eventsBeforeGap(std::span<const EventView> events) const {
  if (waiting_gaps_.empty() || events.empty()) return std::nullopt;
  const auto last = waiting_gaps_.begin()->first;
  if (events.back().id.number < last) return std::nullopt;
  return std::ranges::count_if(events, [last](const EventView& event) { return event.id.number <= last; });
}

void ResumesAhead::appendGap() {
  const auto gap = waiting_gaps_.extract(waiting_gaps_.begin());
  journal_.appendHole(gap.mapped(), false, base::microseconds(control_.now()));
}

}  // namespace sse::replica
