#include "channel/values/value_table.h"

#include <algorithm>
#include <utility>

namespace sse::channel {
namespace {

/// One read of the table.
struct Reading {
  ValueCursor& cursor;
  std::size_t max_bytes;
  std::vector<Value>& out;
  std::size_t bytes = 0;
  std::size_t steps = 0;

  [[nodiscard]] bool isFull() const { return bytes >= max_bytes || steps >= ValueTable::kMaxSteps; }

  void add(const Value& value) {
    if (numberAt(value.place) <= cursor.clean && isRemoval(*value.entry)) return;
    out.push_back(value);
    bytes += value.entry->channel().size() + value.entry->body().size();
  }

  bool walk(const ValuesByPlace& all, std::span<ValueView* const> views, SearchTime& time) {
    auto next = all.upper_bound(cursor.place);
    for (; next != all.end() && !isFull() && !time.isOver(); ++next) {
      const auto channel = next->second->entry->channel();
      const auto has = [channel](const ValueView* view) { return view->has(channel); };
      if (std::ranges::any_of(views, has)) add(*next->second);
      cursor.place = next->first;
      steps += views.size();
      time.spend(views.size());
    }
    return next == all.end();
  }

  bool mergeIndexes(std::span<ValueView* const> views) {
    struct Rest {
      ValuesByPlace::const_iterator next;
      ValuesByPlace::const_iterator end;
    };
    const auto is_later = [](const Rest& one, const Rest& other) { return one.next->first > other.next->first; };
    std::vector<Rest> rests;
    for (const ValueView* view : views) {
      const Rest rest{view->index.upper_bound(cursor.place), view->index.end()};
      if (rest.next != rest.end) rests.push_back(rest);
    }
    std::ranges::make_heap(rests, is_later);
    for (; !rests.empty() && !isFull(); ++steps) {
      std::ranges::pop_heap(rests, is_later);
      Rest& first = rests.back();
      // Skip a value that was just added, which happens if two patterns match the same channel.
      if (first.next->first != cursor.place) add(*first.next->second);
      cursor.place = first.next->first;
      if (++first.next == first.end) {
        rests.pop_back();
      } else {
        std::ranges::push_heap(rests, is_later);
      }
    }
    return rests.empty();
  }
};

}  // namespace

/// Does not use Entry::footprint, which changes between the time when an event is checked and the time when it is
/// stored.
std::size_t ValueTable::bytesOf(const Entry& entry) {
  constexpr std::size_t kEntryAndIndexes = 336;
  return kEntryAndIndexes + 2 * (entry.channel().size() + entry.publisherId().size()) + entry.body().size();
}

Value* ValueTable::find(std::string_view channel) {
  const auto found = rows_.by_name.find(channel);
  return found != rows_.by_name.end() ? &found->second : nullptr;
}

void ValueTable::put(Value value, std::int64_t now_us) {
  Value& kept = rows_.by_name[std::string(value.entry->channel())];
  const auto before = kept.place;
  if (kept.entry) unlink(kept);
  kept = std::move(value);
  rows_.by_place.emplace_hint(rows_.by_place.end(), kept.place, &kept);
  const bool removes = isRemoval(*kept.entry);
  if (removes) rows_.removals.emplace(kept.place, now_us);
  (removes ? rows_.removal_bytes : rows_.value_bytes) += bytesOf(*kept.entry);
  views.noteChanged(kept, before);
}

void ValueTable::unlink(const Value& value) {
  rows_.by_place.erase(value.place);
  const bool removes = rows_.removals.erase(value.place) > 0;
  (removes ? rows_.removal_bytes : rows_.value_bytes) -= bytesOf(*value.entry);
}

Value ValueTable::forget(const Value& kept) {
  Value value = kept;
  unlink(value);
  views.noteForgotten(value);
  rows_.by_name.erase(rows_.by_name.find(value.entry->channel()));
  floor_ = std::max(floor_, numberAt(value.place));
  return value;
}

ValueTable::Rows ValueTable::clear() {
  setFloor(0);
  return std::exchange(rows_, {});
}

void ValueTable::setFloor(std::uint64_t floor) {
  floor_ = floor;
  views.startAnew(floor);
}

bool ValueTable::read(std::span<ValueView* const> wanted, ValueCursor& cursor, std::size_t max_bytes, SearchTime& time,
                      std::vector<Value>& out) {
  Reading reading{cursor, max_bytes, out};
  // If one view needs a scan, the indexes of the others are of no use and are not built.
  const auto walks = [](const ValueView* view) { return view->search == ValueView::Search::ByWalk; };
  if (std::ranges::any_of(wanted, walks)) return reading.walk(rows_.by_place, wanted, time);
  for (ValueView* view : wanted) {
    if (view->search == ValueView::Search::ByIndex) continue;
    if (time.isOver()) return false;
    views.decide(*view, rows_.by_name, time);
    if (walks(view)) return reading.walk(rows_.by_place, wanted, time);
    if (view->search == ValueView::Search::Indexing) return false;
  }
  return reading.mergeIndexes(wanted);
}

}  // namespace sse::channel
