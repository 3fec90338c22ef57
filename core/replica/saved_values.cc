#include "replica/saved_values.h"

#include <utility>

#include "sse/messages.h"
#include "sse/value_budget.h"

namespace sse::replica {
namespace {

constexpr Duration kEvery{1'000};
constexpr Duration kInFlush{20};
constexpr Duration kRetryInOutage{250};
/// How long saving may fail because of an outage before the node rejects changes. During a shorter outage, changes are
/// still accepted, because their publishes wait for the event log anyway.
constexpr Duration kToleratedOutage{3'000};
constexpr const char* kFailed = "values-unsaved";

}  // namespace

SavedValues::SavedValues(const Parts& parts)
    : parts_(parts),
      values_(*parts.journal.values()),
      copy_(parts.bus, parts.control),
      loader_({parts.journal, copy_, parts.pages, parts.catch_ups, parts.control, parts.alone, parts.random,
               [this](const Result<CopyState>& state) { onLoaded(state); },
               [this](const std::string& why) { warnIncomplete(why); }}),
      rewriter_({parts.journal, copy_, parts.catch_ups, parts.control, parts.random,
                 [this](const auto& outcome) { onRewritten(outcome); }}) {}

void SavedValues::start(std::function<void()> tried) {
  tried_ = std::move(tried);
  step();
}

void SavedValues::step() {
  timer_.cancel();
  const auto budget = values_.totals().budget;
  if (std::exchange(budget_, budget) != budget) parts_.bus.publish(ValueBudgetChanged{budget});
  if (!known_ || !values_.isServing()) return reload();
  copy_.readState([this](const Result<CopyState>& state) { state ? onState(*state) : fail(state.error()); });
}

void SavedValues::reload() {
  known_.reset();
  has_new_epoch_ = false;
  setLagging(true);
  loader_.load();
}

void SavedValues::stepAfter(Duration pause) {
  timer_ = parts_.control.after(flush_.done ? kInFlush : pause, [this] { step(); });
}

void SavedValues::onLoaded(const Result<CopyState>& state) {
  if (const auto tried = std::exchange(tried_, nullptr)) tried();
  if (!state) return fail(state.error());
  parts_.log.write(Level::Info, "values-loaded", "the current values are loaded",
                   {{"values", std::to_string(values_.totals().values)}});
  known_ = *state;
  step();
}

void SavedValues::onState(const CopyState& state) {
  if (!known_ || !values_.isServing()) return reload();
  const auto& groups = values_.groups().names();
  if (needsRewrite(state, *known_, groups)) {
    setLagging(true);
    return rewriter_.rewrite(*known_);
  }
  // Reload if the copy belongs to another log or has gone back to an earlier event number. Bringing an older copy up to
  // date would need removals that the table may have forgotten.
  if (state.log != known_->log || state.isOlderThan(*known_, groups)) return reload();
  has_new_epoch_ = has_new_epoch_ || state.epoch != known_->epoch;
  known_ = state;
  save(state);
}

void SavedValues::onRewritten(const Result<ValueRewriter::Outcome>& outcome) {
  if (!outcome) return fail(outcome.error());
  if (*outcome == ValueRewriter::Outcome::Rewritten) {
    rewritten_.add();
    parts_.log.write(Level::Warning, "values-rewritten",
                     "the saved copy of the current values was incomplete, so this node has rewritten it",
                     {{"values", std::to_string(values_.totals().values)}});
  }
  step();
}

void SavedValues::save(CopyState state) {
  const auto& groups = values_.groups().names();
  const auto range = state.rangeOf(groups);
  const auto unsaved = range ? values_.unsavedAfter(range->first) : std::nullopt;
  if (!unsaved || !range) return reload();
  noteSaved(range->first);
  if (unsaved->head <= range->first) return rest();
  // If the copy has newer events than this node, wait until the node has caught up. Saving now would replace rows with
  // older values, and reloading would discard the table's unsaved changes.
  if (unsaved->head < range->second) {
    noteWorking();
    return stepAfter(kEvery);
  }
  state.raise(groups, range->first, unsaved->upto);
  copy_.save(unsaved->entries, state, [this, upto = unsaved->upto, head = unsaved->head](const Result<void>& outcome) {
    if (outcome) {
      noteSaved(upto);
      return upto < head ? step() : rest();
    }
    if (outcome.error().code != Code::Conflict) return fail(outcome.error());
    // Another node has saved, so storage works.
    noteWorking();
    stepAfter(kEvery + Duration(parts_.random() % (2 * kEvery.count())));
  });
}

void SavedValues::noteSaved(std::uint64_t upto) {
  saved_ = upto;
  if (saved_ >= flush_.upto) endFlush();
}

void SavedValues::rest() {
  noteWorking();
  if (has_new_epoch_) return reload();
  setLagging(false);
  stepAfter(kEvery);
}

void SavedValues::noteWorking() {
  if (!std::exchange(failing_since_, std::nullopt)) return;
  values_.setCanSave(true);
  problem_.clear();
  parts_.log.write(Level::Info, "values-saved", "saving current values works again");
  parts_.bus.publish(WarningEnded{kFailed, ""});
}

void SavedValues::fail(const Error& error) {
  failed_.add();
  setLagging(true);
  const auto now = parts_.control.now();
  const auto since = failing_since_.value_or(now);
  failing_since_ = since;
  const bool is_outage = error.code == Code::Unavailable || error.code == Code::Timeout;
  if (!is_outage || now - since >= kToleratedOutage) values_.setCanSave(false);
  const std::string text = "current values cannot be saved or loaded: " + error.text;
  if (std::exchange(problem_, text) != text) parts_.log.write(Level::Error, kFailed, text);
  parts_.bus.publish(Warned{kFailed, text, ""});
  stepAfter(is_outage ? kRetryInOutage : kEvery);
}

void SavedValues::setLagging(bool lags) {
  if (std::exchange(lags_, lags) != lags) parts_.bus.publish(CopyLagChanged{lags});
}

void SavedValues::flush(Duration limit, std::function<void()> done) {
  if (!known_) return done();
  flush_.done = std::move(done);
  flush_.upto = parts_.journal.names().nameOf(parts_.journal.head()).number;
  limitFlush(limit);
  if (timer_.active()) step();
}

/// Ends the flush once `limit` passes without progress. A fixed deadline could lose values: after a bulk load, the log
/// may already have evicted changes that are not saved yet.
void SavedValues::limitFlush(Duration limit) {
  flush_.limit = parts_.control.after(limit, [this, limit, saved = saved_, pages = rewriter_.pagesDone()] {
    if (saved_ > saved || rewriter_.pagesDone() > pages) return limitFlush(limit);
    endFlush();
  });
}

void SavedValues::endFlush() {
  flush_.limit.cancel();
  const auto done = std::exchange(flush_.done, nullptr);
  if (!done) return;
  if (saved_ < flush_.upto) {
    parts_.log.write(Level::Error, kFailed, "stopping before all value changes have been saved",
                     {{"events", std::to_string(flush_.upto - saved_)}});
  }
  done();
}

void SavedValues::warnIncomplete(const std::string& why) {
  incomplete_.add();
  const auto text = "current values may be stale or missing, because " + why + "; publish them again";
  parts_.log.write(Level::Error, "values-incomplete", text);
  parts_.bus.publish(Warned{"values-incomplete", text, "", true});
}

}  // namespace sse::replica
