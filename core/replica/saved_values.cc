#include "replica/saved_values.h"

#include <utility>

#include "sse/messages.h"

namespace sse::replica {
namespace {

constexpr Duration kEvery{1'000};
constexpr Duration kInFlush{20};
constexpr const char* kFailed = "values-unsaved";

}  // namespace

SavedValues::SavedValues(const Parts& parts)
    : parts_(parts),
      values_(*parts.journal.values()),
      copy_(parts.bus, parts.control),
      loader_({parts.journal, copy_, parts.pages, parts.catch_ups, parts.control, parts.alone, parts.random,
               [this](const Result<CopyState>& state) { onLoaded(state); },
               [this](const std::string& why) { warnIncomplete(why); }}) {}

void SavedValues::start(std::function<void()> tried) {
  tried_ = std::move(tried);
  step();
}

void SavedValues::step() {
  timer_.cancel();
  if (!known_ || !values_.isServing()) {
    known_.reset();
    setLagging(true);
    return loader_.load();
  }
  copy_.readState([this](const Result<CopyState>& state) { state ? save(*state) : fail(state.error()); });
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

void SavedValues::save(CopyState state) {
  const auto& groups = values_.groups().names();
  const auto range = state.rangeOf(groups);
  // A copy that has gone back may need removals that the table has forgotten.
  const bool fits = range && known_ && state.epoch == known_->epoch && range >= known_->rangeOf(groups);
  const auto unsaved = fits ? values_.unsavedAfter(range->first) : std::nullopt;
  if (!unsaved || !range) {
    if (!fits && known_ && state.epoch == known_->epoch) warnIncomplete("the saved copy has gone back");
    known_.reset();
    return step();
  }
  known_ = state;
  noteSaved(range->first);
  // A node that lags would replace rows by older ones.
  if (unsaved->head == range->first || unsaved->head < range->second) return rest();
  state.raise(groups, unsaved->upto);
  copy_.save(unsaved->entries, state, [this, upto = unsaved->upto, head = unsaved->head](const Result<void>& outcome) {
    if (outcome) {
      noteSaved(upto);
      return upto < head ? step() : rest();
    }
    if (outcome.error().code != Code::Conflict) return fail(outcome.error());
    stepAfter(kEvery + Duration(parts_.random() % (2 * kEvery.count())));
  });
}

void SavedValues::noteSaved(std::uint64_t upto) {
  saved_ = upto;
  if (saved_ >= flush_.upto) endFlush();
}

void SavedValues::rest() {
  setLagging(false);
  if (!std::exchange(problem_, {}).empty()) {
    parts_.log.write(Level::Info, "values-saved", "current values are saved again");
    parts_.bus.publish(WarningEnded{kFailed, ""});
  }
  stepAfter(kEvery);
}

void SavedValues::fail(const Error& error) {
  failed_.add();
  setLagging(true);
  const std::string text = "current values cannot be saved or loaded: " + error.text;
  if (std::exchange(problem_, text) != text) parts_.log.write(Level::Error, kFailed, text);
  parts_.bus.publish(Warned{kFailed, text, ""});
  stepAfter(kEvery);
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

/// After a bulk load, the log may have dropped what is still to be saved.
void SavedValues::limitFlush(Duration limit) {
  flush_.limit = parts_.control.after(limit, [this, limit, before = saved_] {
    if (saved_ > before) return limitFlush(limit);
    endFlush();
  });
}

void SavedValues::endFlush() {
  flush_.limit.cancel();
  const auto done = std::exchange(flush_.done, nullptr);
  if (!done) return;
  if (saved_ < flush_.upto) {
    parts_.log.write(Level::Error, kFailed, "the node stops before all changes of values are saved",
                     {{"events", std::to_string(flush_.upto - saved_)}});
  }
  done();
}

void SavedValues::warnIncomplete(const std::string& why) {
  incomplete_.add();
  const auto text = "current values may be old or missing, as " + why + "; publish them again";
  parts_.log.write(Level::Error, "values-incomplete", text);
  parts_.bus.publish(Warned{"values-incomplete", text, "", true});
}

}  // namespace sse::replica
