#include "replica/value_rewriter.h"

#include <algorithm>
#include <utility>

#include "base/tag.h"

namespace sse::replica {
namespace {

constexpr Duration kMaxConflictDelay{100};

}  // namespace

bool needsRewrite(const CopyState& state, const CopyState& known, const std::vector<std::string>& groups) {
  if (state.log != Tag() && state.log != known.log) return false;
  const bool is_older = state.isOlderThan(known, groups);
  if (!state.isRewritten()) return is_older || state.intact != known.intact;
  // Here, the copy was rewritten from a table that had been loaded from the same copy as this node's table. It can
  // still lack changes, because the node that rewrote it may have other groups or may have saved less.
  if (state.intact == rewrittenToken(known.intact)) return is_older || !state.isRewritten(groups);
  // After any other rewrite, the copy takes precedence, because this node's table may be the incomplete one. The
  // exception is the very copy that `known` describes, if it has since been rolled back.
  return is_older && state.intact == known.intact && state.epoch == known.epoch;
}

ValueRewriter::ValueRewriter(Parts parts) : parts_(std::move(parts)), values_(*parts_.journal.values()) {}

void ValueRewriter::rewrite(const CopyState& known) {
  known_ = known;
  replaced_epochs_.clear();
  catchUp([this] { scanRows({}); });
}

void ValueRewriter::scanRows(std::string from) {
  parts_.copy.readRows(known_.epoch, std::move(from), [this](const Result<ValueCopy::Rows>& rows) {
    if (!rows) return parts_.done(rows.error());
    ++pages_done_;
    std::vector<std::string> obsolete;
    for (const auto& entry : rows->entries) {
      if (values_.lacksValue(entry->channel())) obsolete.emplace_back(entry->channel());
    }
    deleteRows(obsolete, [this, next = rows->next] { next.empty() ? writeValues(0) : scanRows(next); });
  });
}

void ValueRewriter::deleteRows(const std::vector<std::string>& channels, const Step& next) {
  if (channels.empty()) return next();
  withState([this, channels, next](const CopyState& state) {
    std::vector<CopyRow> rows;
    // Check each channel again: the scan may have seen a new row before the row's event reached this node's table.
    for (const auto& channel : channels) {
      if (values_.lacksValue(channel)) rows.push_back({channel, {}});
    }
    write(std::move(rows), state, next, [this, channels, next] { deleteRows(channels, next); });
  });
}

void ValueRewriter::writeValues(std::uint64_t after_place) {
  withState([this, after_place](const CopyState& state) {
    auto place = after_place;
    const auto was_saved = [&](const std::string& group) { return channel::numberAt(place) <= known_.saved[group]; };
    const auto entries = std::ranges::any_of(groups(), was_saved) ? values_.valuesAfter(place) : std::nullopt;
    if (!entries) return catchUp([this] { switchState(); });
    std::vector<CopyRow> rows;
    for (const auto& entry : *entries) rows.push_back(rowOf(*entry, known_.epoch));
    write(
        std::move(rows), state, [this, place] { writeValues(place); },
        [this, after_place] { writeValues(after_place); });
  });
}

void ValueRewriter::switchState() {
  withState([this](const CopyState& state) {
    auto next = state;
    next.intact = rewrittenToken(known_.intact);
    if (next.intact != state.intact) next.rewritten.clear();
    for (const auto& group : groups()) {
      const bool was_rewritten = !next.rewritten.insert(group).second;
      next.saved[group] = std::max(known_.saved[group], was_rewritten ? next.saved[group] : 0);
    }
    next.raise(groups(), 0, known_.rangeOf(groups())->first);
    write({}, next, [this] { parts_.done(Outcome::Rewritten); }, [this] { switchState(); });
  });
}

void ValueRewriter::catchUp(Step next) {
  parts_.catch_ups.add([this, next = std::move(next)](bool current) {
    current ? next() : parts_.done(Error{Code::Unavailable, "the event log is temporarily unavailable"});
  });
}

void ValueRewriter::withState(const WithState& next) {
  parts_.copy.readState([this, next](const Result<CopyState>& found) {
    if (!found) return parts_.done(found.error());
    if (!needsRewrite(*found, known_, groups())) return parts_.done(Outcome::Superseded);
    // If the copy was damaged again, the rows that were written so far may be gone.
    const bool is_replaced = found->intact != written_token_ || replaced_epochs_.contains(found->epoch);
    if (!replaced_epochs_.empty() && is_replaced) return parts_.done(Outcome::Superseded);
    auto state = *found;
    if (state.log == Tag()) {
      // Rows cannot be written without a state record, so create one. It lists no group, so it does not claim that any
      // rows are complete.
      state.log = known_.log;
      state.intact = base::tagFromBits(parts_.random());
    } else if (state.intact == known_.intact && state.isRewritten()) {
      // A rewritten copy was rolled back. Replace the token that marks it as rewritten. With that token and the new
      // epoch of the next write, the incomplete copy would look like another node's finished rewrite.
      state.intact = base::tagFromBits(parts_.random());
    }
    const auto proceed = [this, state, next] { values_.isServing() ? next(state) : parts_.done(Outcome::Superseded); };
    const auto head = parts_.journal.names().nameOf(parts_.journal.head()).number;
    const bool is_behind = std::ranges::any_of(state.saved, [head](const auto& group) { return group.second > head; });
    is_behind ? catchUp(proceed) : proceed();
  });
}

void ValueRewriter::write(std::vector<CopyRow> rows, CopyState state, Step next, Step retry) {
  // Nodes that load the copy before and after this write get different values, so they must not share an epoch.
  const auto replaced = std::exchange(state.epoch, base::tagFromBits(parts_.random()));
  auto on_saved = [this, replaced, token = state.intact, next = std::move(next),
                   retry = std::move(retry)](const Result<void>& outcome) {
    if (outcome) {
      ++pages_done_;
      replaced_epochs_.insert({known_.epoch, replaced});
      written_token_ = token;
      return next();
    }
    if (outcome.error().code != Code::Conflict) return parts_.done(outcome.error());
    retry_ = parts_.control.after(Duration(parts_.random() % kMaxConflictDelay.count()), retry);
  };
  parts_.copy.saveRows(std::move(rows), state, std::move(on_saved));
}

}  // namespace sse::replica
