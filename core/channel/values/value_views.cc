#include "channel/values/value_views.h"

#include <algorithm>
#include <utility>

namespace sse::channel {

using enum ValueView::Search;

Log* ValueViews::join(std::string_view name, unsigned loop, std::uint64_t floor, std::size_t most) {
  auto found = all_.find(name);
  if (found == all_.end()) {
    if (all_.size() >= most) return nullptr;
    auto view = std::make_unique<ValueView>(name, floor);
    if (ChannelPattern::isName(name)) addPattern(*view);
    by_log_.emplace(&view->log, view.get());
    const std::string_view kept_name = view->log.name();
    found = all_.emplace(kept_name, std::move(view)).first;
  }
  ValueView& view = *found->second;
  view.log.loops.readers |= std::uint64_t{1} << loop;
  if (view.untracked) any_change_.loops.readers |= std::uint64_t{1} << loop;
  return &view.log;
}

void ValueViews::addPattern(ValueView& view) {
  if (crowd() >= kMaxCrowd) {
    auto pattern = std::make_unique<const match::Pattern>(match::Pattern::named(view.log.name()));
    const auto tracked = tracked_by_prefix_.find(pattern->beginning());
    if (tracked != tracked_by_prefix_.end() && tracked->second >= kAlwaysTracked) {
      view.pattern = pattern.get();
      view.untracked = std::move(pattern);
      untracked_.insert(&view);
      return dropIndex(view, ByWalk);
    }
  }
  patterns_.add(view.log);
  view.pattern = &patterns_.patternOf(view.log);
  ++tracked_by_prefix_[view.pattern->beginning()];
}

void ValueViews::removePattern(ValueView& view) {
  if (view.untracked) {
    untracked_.erase(&view);
    if (untracked_.empty()) any_change_.loops.readers = 0;
    return;
  }
  const auto tracked = tracked_by_prefix_.find(view.pattern->beginning());
  if (--tracked->second == 0) tracked_by_prefix_.erase(tracked);
  patterns_.remove(view.log);
}

bool ValueViews::release(const Log& log) {
  const auto found = by_log_.extract(&log);
  if (found.empty()) return false;
  ValueView& view = *found.mapped();
  dropIndex(view, Undecided);
  if (view.pattern != nullptr) removePattern(view);
  all_.erase(all_.find(log.name()));
  return true;
}

void ValueViews::decide(ValueView& view, const ValuesByName& values, SearchTime& time) {
  if (view.pattern == nullptr) {
    view.search = ByIndex;
    if (const auto found = values.find(view.log.name()); found != values.end()) addToIndex(view, found->second);
    return time.spend(1);
  }
  const auto& prefix = view.pattern->beginning();
  const auto has_prefix = [&](auto row) { return row != values.end() && row->first.starts_with(prefix); };
  if (view.search == Undecided) {
    std::size_t count = 0;
    for (auto row = values.lower_bound(prefix); has_prefix(row) && count <= kMaxInIndex; ++row, ++count) time.spend(1);
    if (count > kMaxInIndex) return dropIndex(view, ByWalk);
    view.search = Indexing;
    view.next_name = prefix;
  }
  for (auto row = values.lower_bound(view.next_name); has_prefix(row); ++row) {
    if (time.isOver()) {
      view.next_name = row->first;
      return;
    }
    if (view.has(row->first)) addToIndex(view, row->second);
    if (view.search == ByWalk) return;
    time.spend(1);
  }
  view.search = ByIndex;
}

void ValueViews::addToIndex(ValueView& view, const Value& value) {
  const std::size_t before = view.index.size();
  const bool is_full = before >= kMaxInIndex || indexed_ >= kMaxTotal;
  if (is_full && view.pattern != nullptr) return dropIndex(view, ByWalk);
  // This may add nothing: `noteChanged` has already indexed a value that changed while the view was Indexing.
  view.index.emplace_hint(view.index.end(), value.place, &value);
  indexed_ += view.index.size() - before;
}

void ValueViews::dropIndex(ValueView& view, ValueView::Search next) {
  indexed_ -= view.index.size();
  view.index.clear();
  view.search = next;
  if (next == ByWalk) ++walked_;
}

template <typename Each>
void ValueViews::forEachOf(std::string_view channel, const Each& each) {
  if (const auto named = all_.find(channel); named != all_.end()) each(*named->second);
  if (patterns_.crowd() == 0) return;
  StoredLog probe(std::string(channel), 0);
  for (const StoredLog* log : patterns_.of(probe)) each(of(*log));
}

void ValueViews::noteChanged(const Value& value, std::uint64_t before) {
  forEachOf(value.entry->channel(), [&](ValueView& view) {
    indexed_ -= view.index.erase(before);
    if (view.search == ByIndex || view.search == Indexing) addToIndex(view, value);
    wakes_.mark(view.log, value.place);
  });
  wakes_.mark(any_change_, value.place);
}

void ValueViews::noteForgotten(const Value& removal) {
  forEachOf(removal.entry->channel(), [&](ValueView& view) {
    indexed_ -= view.index.erase(removal.place);
    view.floor = std::max(view.floor, numberAt(removal.place));
  });
}

std::size_t ValueViews::subscribers(std::string_view channel) {
  std::size_t count = 0;
  const auto add = [&count](const ValueView& view) { count += view.log.subscribers.load(std::memory_order_relaxed); };
  forEachOf(channel, add);
  for (const ValueView* view : untracked_) {
    if (view->has(channel)) add(*view);
  }
  return count;
}

std::uint32_t ValueViews::subscribersByName(std::string_view channel) const {
  const auto found = all_.find(channel);
  return found != all_.end() ? found->second->log.subscribers.load(std::memory_order_relaxed) : 0;
}

void ValueViews::startAnew(std::uint64_t floor) {
  for (const auto& [name, view] : all_) {
    if (!view->untracked) dropIndex(*view, Undecided);
    view->floor = floor;
    wakes_.mark(view->log, placeOf(floor));
  }
}

}  // namespace sse::channel
