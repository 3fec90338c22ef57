#include "channel/sweep.h"

#include <algorithm>
#include <utility>

namespace sse::channel {
namespace {

constexpr std::int64_t kReportIntervalUs = 1'000'000;

}  // namespace

std::size_t Retention::Sweep::advance(std::size_t max) {
  std::size_t done = sweepSwollen(max);
  done += sweepEphemeral(max - done);
  done += sweepOld(max - done);
  done += sweepByPolicy(max - done);
  done += sweepIdle(max - done);
  done += sweepState(max - done);
  done += sweepForMemory(max - done);
  return done;
}

std::size_t Retention::Sweep::sweepForMemory(std::size_t max) {
  std::size_t done = 0;
  for (; done < max; ++done) {
    const Eviction eviction = owner_.evictChannelForMemory();
    if (eviction == Eviction::Done) continue;
    // Events must not wait until all open runs have been passed over, because there may be more than a sweep visits.
    if (!owner_.evictEventForMemory() && eviction == Eviction::None) break;
  }
  return done;
}

std::size_t Retention::Sweep::sweepSwollen(std::size_t max) {
  std::size_t done = 0;
  auto logs = std::exchange(owner_.swollen_, {});
  for (auto log = logs.begin(); log != logs.end() && done < max; log = logs.erase(log)) {
    done += owner_.enforce(**log, max - done);
  }
  owner_.swollen_.merge(logs);
  return done;
}

/// Removes expired ephemeral events. One that a disconnected peer has not received is kept as long as ordinary history.
std::size_t Retention::Sweep::sweepEphemeral(std::size_t max) {
  std::size_t done = 0;
  for (; done < max; ++done) {
    Entry* entry = store_.oldestEphemeral();
    if (entry == nullptr || owner_.feeding.lacking(entry->position()) || !missedByNobody(*entry, owner_.latest_us_))
      break;
    store_.takeOut(*entry, Store::logOf(*entry));
  }
  return done;
}

std::size_t Retention::Sweep::sweepOld(std::size_t max) {
  const std::int64_t age = owner_.policies_.longestAgeMs() * 1000;
  std::size_t done = 0;
  const Entry* passed = nullptr;
  for (; done < max; ++done) {
    const Entry* oldest =
        passed != nullptr && Store::has(*passed) ? Store::next(*passed) : store_.firstAfter(owner_.aged_);
    if (oldest == nullptr || oldest->appendedAt() + age > now_us_) break;
    owner_.lookahead.beforeDrop(*oldest);
    StoredLog& log = Store::logOf(*oldest);
    if (log.run() != nullptr) {
      owner_.aged_ = (passed = oldest)->position();
      for (StoredLog* view : store_.views.of(log)) {
        if (view->size() > 0 && view->at(0) == oldest) owner_.evictOldest(*view);
      }
      continue;
    }
    if (passed == nullptr && owner_.aged_ != 0) passed = Store::previous(*oldest);
    const bool needed = log.loops.readers != 0 || owner_.unread(oldest);
    if (needed && oldest->appendedAt() + kMinIdleUs > now_us_) break;
    owner_.evictOldest(log);
    ++owner_.losses_.by_age;
  }
  return done;
}

std::size_t Retention::Sweep::sweepByPolicy(std::size_t max) {
  std::size_t done = 0;
  while (done < max) {
    StoredLog* log = owner_.ages_.takeDue(now_us_);
    if (log == nullptr) break;
    if (log->run() != nullptr) {
      done += sweepRun(*log, max - done);
      continue;
    }
    for (++done; done < max && log->size() > 0 && owner_.dueAt(*log) <= now_us_; ++done) {
      owner_.evictOldest(*log);
      ++owner_.losses_.by_age;
    }
    if (log->size() > 0) owner_.ages_.add(*log, owner_.dueAt(*log));
  }
  return done;
}

/// Evicts the expired events of a run and detects a writer timeout. The run's last event, its End, is kept as long as
/// the channel itself, so that a node that starts later receives it.
std::size_t Retention::Sweep::sweepRun(StoredLog& log, std::size_t max) {
  const Run& run = *log.run();
  const bool spent =
      run.ended() && !run.edited && log.growth->active_us + ttlOf(log, owner_.policies_) <= owner_.latest_us_;
  const std::uint64_t upto = spent ? run.last - 1 : owner_.runDueAt(log) <= owner_.latest_us_ ? run.dropped : 0;
  std::size_t done = 1;
  const auto goes = [&] { return log.size() > 0 && log.at(0)->position() <= upto; };
  for (; done < max && goes(); ++done, ++owner_.losses_.by_age) owner_.evictOldest(log);
  const auto due = owner_.runDueAt(log);
  if (due > owner_.latest_us_ || goes()) {
    owner_.ages_.add(log, due);
  } else if (run.ended() || run.edited) {
    owner_.forgetRun(log);
  } else {
    owner_.overdue.push_back(entryOf(log.name(), run.lostEnd()));
    owner_.ages_.add(log, owner_.latest_us_ + kReportIntervalUs);
  }
  return done;
}

/// Returns true if the channel must be kept beyond the usual idle time, because of a run or a longer history.
bool Retention::Sweep::outlives(const StoredLog& log) const {
  if (log.run() != nullptr || (log.growth && log.growth->skips)) return true;
  return owner_.policies_.agesDiffer() && log.size() > 0 &&
         log.newest()->appendedAt() + owner_.policies_.of(log).age_ms * 1000 > now_us_;
}

std::size_t Retention::Sweep::sweepIdle(std::size_t max) {
  const std::int64_t age = std::max(owner_.limits_.history_age_ms * 1000, kMinIdleUs);
  std::size_t done = 0;
  for (; done < max; ++done) {
    StoredLog* oldest = store_.idle.oldest();
    if (oldest == nullptr) break;
    if (oldest->idle.last_used + age <= now_us_) {
      if (outlives(*oldest)) {
        store_.idle.touch(*oldest, now_us_);
      } else {
        owner_.forget(*oldest);
      }
    } else if (store_.channels().size() > owner_.limits_.channels && !owner_.unread(oldest->newest())) {
      owner_.forgetForRoom();
    } else {
      break;
    }
  }
  return done;
}

/// Evicts channels that consist of Edits and have no readers, so that `grow.state_budget` has room for new channels.
/// This is safe because their state can be recovered from the event log.
std::size_t Retention::Sweep::sweepState(std::size_t max) {
  std::size_t done = 0;
  for (auto next = owner_.edited_.begin(); next != owner_.edited_.end() && done < max && owner_.log_begins > 0;
       ++done) {
    if (owner_.runs.state_bytes <= owner_.stateBudget() / 4 * 3) break;
    StoredLog& log = *next++->second;
    if (log.loops.readers != 0) continue;
    done += std::min<std::size_t>(log.size(), max - done - 1);
    owner_.forgetRunState(log);
    owner_.forget(log);
  }
  return done;
}

}  // namespace sse::channel
