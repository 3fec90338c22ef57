#include "replica/value_loader.h"

#include <algorithm>
#include <utility>

#include "base/tag.h"

namespace sse::replica {
namespace {

constexpr Duration kRetry{300};
constexpr Duration kForOthers{10'000};  ///< another running node would have saved within this time
constexpr const char* kLogLost = "the event log has lost events or was replaced";
constexpr const char* kForgotten = "the storage server has lost data that it just acknowledged; restart that server";

Error logAway() { return {Code::Unavailable, "the event log is temporarily unavailable"}; }

}  // namespace

ValueLoader::ValueLoader(Parts parts)
    : parts_(std::move(parts)), values_(*parts_.journal.values()), groups_(values_.groups().names()) {}

Identity ValueLoader::head() const { return parts_.journal.names().nameOf(parts_.journal.head()); }

std::optional<std::uint64_t> ValueLoader::leastOf(const CopyState& state) const {
  const auto range = state.rangeOf(groups_);
  return range ? std::optional(range->first) : std::nullopt;
}

void ValueLoader::load() {
  parts_.copy.readState([this, has_written = std::exchange(has_written_, false)](const Result<CopyState>& state) {
    if (!state || leastOf(*state) != leastOf(state_)) moved_at_ = parts_.control.now();
    if (!state) return parts_.done(state);
    if (has_written && *state == state_) return parts_.done(Error{Code::System, kForgotten});
    state_ = *state;
    catchUp([this] { begin(); });
  });
}

void ValueLoader::catchUp(std::function<void()> next) {
  if (parts_.alone) return next();
  parts_.catch_ups.add([this, next = std::move(next)](bool current) { current ? next() : parts_.done(logAway()); });
}

void ValueLoader::begin() {
  const auto range = state_.rangeOf(groups_);
  if (const auto next = fitted(); !range || next != state_) {
    const bool is_other_log = state_.log != Tag() && next.epoch != state_.epoch;
    return write(next, is_other_log ? kLogLost : nullptr);
  }
  const auto before = std::exchange(intact_, state_.intact);
  if (before != Tag() && before != intact_ && !state_.isRewritten(groups_)) {
    reportLoss("the saved copy is missing, or another node has detected lost changes");
  }
  values_.beginLoad(state_.epoch);
  floor_ = range->first;
  reportSkippedHole();
  replay(parts_.journal.names().base() + floor_, parts_.journal.head());
}

/// Warns about a hole that has arrived since the last load, but that the replay will not reach because another node has
/// already saved later events.
void ValueLoader::reportSkippedHole() {
  const auto hole = parts_.journal.runs().logLoss();
  const auto position = parts_.journal.names().base() + hole;
  if (hole == 0 || hole > floor_ || position <= reported_upto_) return;
  reported_upto_ = position;
  reportHole();
}

void ValueLoader::reportHole() {
  if (parts_.journal.runs().witnessedLogLoss() != 0) return reportLoss(kLogLost);
  parts_.incomplete("the event log may have lost its newest events in a crash or failover");
}

void ValueLoader::reportLoss(const std::string& why) {
  values_.noteLostChanges();
  parts_.incomplete(why);
}

/// Returns `state_`, adjusted to the current event log and this node's groups. If the log was replaced or restored, the
/// copy gets a new epoch. Its rows are then kept, but every event in the log takes precedence over them.
CopyState ValueLoader::fitted() {
  const auto& names = parts_.journal.names();
  const auto first = names.nameOf(names.start()).number;
  const auto newest = head();
  auto next = state_;
  // A copy that is ahead of the log means that the log was restored from an older backup. Only the first load checks
  // this, because nodes that were running during the restore would have changed the log's tag.
  const auto is_ahead = [&](const auto& group) { return !has_loaded_ && group.second > newest.number; };
  if (next.log != newest.origin || std::ranges::any_of(next.saved, is_ahead)) {
    next.log = newest.origin;
    next.epoch = base::tagFromBits(parts_.random());
    for (auto& [group, number] : next.saved) number = std::min(number, first);
  }
  for (const auto& group : groups_) {
    if (next.saved.emplace(group, first).second) added_.insert(group);
  }
  return next;
}

/// Saves `state` and restarts the load. `loss` is the reason why changes were lost, or null if none were.
void ValueLoader::write(CopyState state, const char* loss) {
  if (loss != nullptr || state.intact == Tag()) state.intact = base::tagFromBits(parts_.random());
  parts_.copy.save({}, state, [this, state, loss](const Result<void>& outcome) {
    if (outcome) {
      has_written_ = true;
      for (const auto& [group, number] : state.saved) {
        if (state.log != state_.log || !state_.saved.contains(group) || state_.saved[group] != number)
          written_[group] = number;
      }
      if (loss == nullptr) return load();
      intact_ = state.intact;
      reportLoss(loss);
      return load();
    }
    if (outcome.error().code != Code::Conflict) return parts_.done(outcome.error());
    retry_ = parts_.control.after(kRetry, [this] { load(); });
  });
}

/// Applies the events between two positions. The log is read before the rows, because it may evict these events soon.
void ValueLoader::replay(std::uint64_t after, std::uint64_t until) {
  if (after >= until) return readRows({});
  parts_.pages.readAll(after, until, [this, after, until](const LogPages::Page& page) {
    if (page.failed || page.upto <= after) return parts_.done(logAway());
    if (page.lost > after) return onLost(parts_.journal.names().nameOf(page.lost).number);
    for (const auto& entry : page.entries) {
      // Readers that resume from before a hole may have values that the log has lost.
      if (entry->kind() != EventKind::Hole) continue;
      floor_ = entry->identity().number;
      reportHole();
    }
    values_.load(page.entries);
    replay(page.upto, until);
  });
}

void ValueLoader::onLost(std::uint64_t upto) {
  const auto is_own = [&](const std::string& group) {
    const auto own = written_.find(group);
    return own != written_.end() && own->second == state_.saved[group] && !state_.isRewritten({group});
  };
  const auto may_be_saved = [&](const std::string& group) { return state_.saved[group] < upto && !is_own(group); };
  if (!parts_.alone && std::ranges::any_of(groups_, may_be_saved) && parts_.control.now() < moved_at_ + kForOthers) {
    retry_ = parts_.control.after(kRetry, [this] { load(); });
    return;
  }
  auto next = state_;
  next.epoch = base::tagFromBits(parts_.random());
  const auto kept = head().number - std::min(upto, head().number);
  bool loses = false;
  for (const auto& group : groups_) {
    if (next.saved[group] >= upto) continue;
    next.saved[group] = upto + std::min(margin_, kept);
    // Skipping events is not a loss for a group that this load has just added to the copy, unless another node has
    // saved or rewritten that group since.
    loses = loses || !added_.contains(group) || !is_own(group);
  }
  // A full log evicts events continuously, so each retry skips further ahead.
  margin_ = 2 * margin_ + kept / 16 + 1;
  write(next, loses ? "the event log evicted changes before they were saved" : nullptr);
}

void ValueLoader::readRows(std::string from) {
  parts_.copy.readRows(state_.epoch, std::move(from), [this](const Result<ValueCopy::Rows>& rows) {
    if (!rows) return parts_.done(rows.error());
    values_.load(rows->entries);
    values_.unload(rows->deleted, leastOf(state_).value_or(0));
    rows->next.empty() ? verifyState() : readRows(rows->next);
  });
}

/// If the copy was damaged or replaced while its rows were read, the table may be incomplete.
void ValueLoader::verifyState() {
  parts_.copy.readState([this](const Result<CopyState>& state) {
    if (!state) return parts_.done(state);
    if (state->epoch != state_.epoch || state->isOlderThan(state_, groups_)) return load();
    catchUp([this] { finish(); });
  });
}

void ValueLoader::finish() {
  if (!values_.endLoad(floor_)) return load();
  has_loaded_ = true;
  reported_upto_ = parts_.journal.head();
  margin_ = 0;
  added_.clear();
  written_.clear();
  parts_.done(state_);
}

}  // namespace sse::replica
