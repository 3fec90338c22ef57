#include "api/publish/early_ends.h"

#include <algorithm>
#include <utility>

#include "api/publish/run_name.h"

namespace sse::api {
namespace {

constexpr Duration kEndsTick{50};
constexpr std::size_t kEndsPerTick = 2000;

}  // namespace

void EarlyEnds::add(End end) {
  pending_.push_back({std::move(end), appender_.loop().now() + kBeginTimeout});
  if (pending_.size() == 1) ticker_ = appender_.loop().after(kEndsTick, [this] { tick(); });
}

void EarlyEnds::tick() {
  for (auto left = std::min(pending_.size(), kEndsPerTick); left > 0; --left) {
    if (advance(pending_.front())) {
      pending_.splice(pending_.end(), pending_, pending_.begin());
    } else {
      pending_.pop_front();
    }
  }
  if (!pending_.empty()) ticker_ = appender_.loop().after(kEndsTick, [this] { tick(); });
}

bool EarlyEnds::advance(Pending& pending) {
  if (pending.state != Pending::State::Waiting) return pending.state == Pending::State::Appending;
  const auto found = appender_.shared().journal.runs().state(pending.end.channel);
  if (!isNamed(found.run, pending.end.run)) return !hasExpired(pending);
  if (found.run.growing()) {
    if (appender_.loop().now() >= pending.retry_at) append(pending, found);
    return true;
  }
  // With the relay, a run that timed out during a network partition resumes when its writer's node is reachable again.
  const bool may_resume = found.run.ending == channel::Ending::Lost && !appender_.shared().hasLog();
  return may_resume && !hasExpired(pending);
}

void EarlyEnds::append(Pending& pending, const channel::ChannelState& found) {
  pending.state = Pending::State::Appending;
  const auto done = [this, &pending](std::size_t /*index*/, const channel::Submission& outcome) {
    pending.state = outcome.accepted() ? Pending::State::Stored : Pending::State::Waiting;
    pending.retry_at = appender_.loop().now() + kRetryDelay;
    if (outcome.accepted()) pending.end.place.reset();
  };
  const End& end = pending.end;
  appender_.append({{publish::endOf(appender_.shared(), end.channel, found, end.end_request)}}, publish::Source::Post,
                   done);
}

bool EarlyEnds::hasExpired(const Pending& pending) {
  if (appender_.loop().now() < pending.deadline) return false;
  if (!appender_.shared().hasLog()) return true;
  if (caught_up_to_ >= pending.deadline) return !appender_.shared().journal.runs().isSkipped(pending.end.channel);
  catchUp();
  return false;
}

void EarlyEnds::catchUp() {
  const auto started = appender_.loop().now();
  if (started < catch_up_at_) return;
  catch_up_at_ = Clock::time_point::max();
  appender_.catchUp([this, started](bool current) {
    if (current) caught_up_to_ = started;
    catch_up_at_ = appender_.loop().now() + kRetryDelay;
  });
}

}  // namespace sse::api
