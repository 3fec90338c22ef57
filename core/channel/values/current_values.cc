#include "channel/values/current_values.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "channel/change_lock.h"

namespace sse::channel {
namespace {

using State = ValueIntake::State;

constexpr std::size_t kPageValues = 1000;
constexpr std::size_t kPageBytes = 1 << 20;
/// A read sets Changes::searched only if it examines at least kMinSearchSteps names or patterns, plus kStepsPerValue
/// for each value found.
constexpr std::size_t kMinSearchSteps = 128;
constexpr std::size_t kStepsPerValue = 8;

struct Page {
  std::vector<Value> values;
  std::uint64_t last_place = 0;  ///< Value::place of the last value that was examined
  bool more = false;
};

/// Returns one page of the `wanted` values and removals whose Value::place is greater than `after`.
template <typename Wanted>
Page pageAfter(const ValuesByPlace& all, std::uint64_t after, const Wanted& wanted) {
  Page page{{}, after};
  std::size_t bytes = 0;
  auto next = all.upper_bound(after);
  for (std::size_t steps = 0; next != all.end() && steps < ValueTable::kMaxSteps; ++steps) {
    const Value& value = *(next++)->second;
    page.last_place = value.place;
    if (!wanted(*value.entry)) continue;
    page.values.push_back(value);
    bytes += value.entry->footprint();
    if (page.values.size() == kPageValues || bytes >= kPageBytes) break;
  }
  page.more = next != all.end();
  return page;
}

/// Mixes the digest of the channel groups into the epoch. This invalidates the ID of a reader that comes from a node
/// with different groups, and may therefore have too few or too many values.
Tag mixed(Tag epoch, std::uint64_t digest) {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuv";
  for (char& digit : epoch) {
    digit = kDigits[(kDigits.find(digit) + digest) % kDigits.size()];
    digest /= kDigits.size();
  }
  return epoch;
}

}  // namespace

CurrentValues::CurrentValues(Parts& parts, const std::function<void(unsigned loop)>& wake)
    : parts_(parts), wake_(wake), epoch_(parts.own) {
  const base::Lock lock(parts_.mutex);
  any_change_ = parts_.values.views.anyChange();
}

bool CurrentValues::isServing() const {
  const base::Lock lock(parts_.mutex);
  return parts_.value_intake.state == State::Serving;
}

/// Returns the change number (see value.h) up to which the table is current. After a load, the `floor` given to
/// `endLoad` can exceed the journal's newest event number: the event log can skip numbers, and another node may have
/// saved the values at a skipped one.
std::uint64_t CurrentValues::head() const {
  if (!parts_.names.followsLog()) return parts_.value_intake.changes();
  return std::max(parts_.names.nameOf(parts_.store.head()).number, parts_.values.floor());
}

CurrentValues::Totals CurrentValues::totals() const {
  const base::Lock lock(parts_.mutex);
  const auto& rows = parts_.values.rows();
  const bool saves = parts_.names.followsLog() && parts_.value_intake.state == State::Serving;
  return {.values = rows.by_name.size() - rows.removals.size(),
          .removals = rows.removals.size(),
          .bytes = rows.value_bytes,
          .budget = parts_.retention.limits().value_budget,
          .unsaved = saves ? head() - std::clamp(parts_.value_intake.saved, parts_.values.floor(), head()) : 0,
          .walked = parts_.values.views.walked(),
          .counts = parts_.value_intake.counts()};
}

// Functions for streams.

Joined CurrentValues::join(std::string_view name, unsigned loop) {
  const base::Lock lock(parts_.mutex);
  auto& table = parts_.values;
  return {table.views.join(name, loop, table.floor(), parts_.retention.limits().channels), parts_.store.head()};
}

bool CurrentValues::isBehind(const ValueCursor& cursor) const {
  const base::Lock lock(parts_.mutex);
  return parts_.names.followsLog() && cursor.epoch == epoch_ && cursor.head > head();
}

bool CurrentValues::needsReset(std::span<ValueView* const> views, const ValueCursor& cursor) {
  if (cursor.epoch != epoch_ || cursor.head > head() || (cursor.load != 0 && cursor.load != load_)) return true;
  // If the event log has skipped the reader's number, the reader has applied changes that the log then lost. It needs a
  // reset, unless the table was loaded at that same number and therefore has those changes too.
  const Identity read{parts_.names.nameOf(parts_.store.head()).origin, cursor.head};
  if (parts_.skipped.contains(read) && cursor.head != parts_.values.floor()) return true;
  std::uint64_t floor = 0;
  for (const ValueView* view : views) floor = std::max(floor, view->untracked ? parts_.values.floor() : view->floor);
  return floor > std::max(numberAt(cursor.place), cursor.clean);
}

std::optional<CurrentValues::Changes> CurrentValues::readChanges(std::span<Log* const> logs, ValueCursor& cursor,
                                                                 std::size_t max_bytes) {
  const base::Lock lock(parts_.mutex);
  if (parts_.value_intake.state != State::Serving) return std::nullopt;
  Changes changes;
  std::vector<ValueView*> views;
  views.reserve(logs.size());
  for (const Log* log : logs) {
    if (views.emplace_back(&parts_.values.views.of(*log))->untracked) changes.untracked = true;
  }
  changes.reset = needsReset(views, cursor);
  if (changes.reset) cursor = {.epoch = epoch_, .clean = head()};
  cursor.head = head();
  cursor.load = load_;
  SearchTime time;
  changes.current = parts_.values.read(views, cursor, max_bytes, time, changes.values);
  if (changes.current) cursor.place = placeOf(cursor.head);
  if (time.steps() < kMinSearchSteps + kStepsPerValue * changes.values.size()) return changes;
  countSearch(time.elapsed());
  // A reader whose indexes are complete has nothing more to search for.
  const auto is_indexed = [](const ValueView* view) { return view->search == ValueView::Search::ByIndex; };
  changes.searched = !std::ranges::all_of(views, is_indexed);
  return changes;
}

void CurrentValues::countSearch(Clock::duration time) {
  search_time_ += time;
  if (search_time_ < kSearchSlice) return;
  search_time_ = {};
  search_paused_until_.store(Clock::now() + kSearchPause, std::memory_order_relaxed);
}

// Functions for the relay.

/// Returns, for each epoch, the newest event that the table reflects. The journal's version vector also advances past
/// events that were lost in transit. Its number for an epoch is therefore used only if the tables merged from peers
/// cover all lost events of that epoch.
std::vector<Identity> CurrentValues::takenIn() const {
  VersionVector taken = merged_;
  for (const auto& arrived : parts_.intake.arrived.list()) {
    const auto lost = parts_.retention.never_came.numberOf(arrived.origin);
    if (lost <= merged_.numberOf(arrived.origin)) taken.raise(arrived);
  }
  taken.raise({parts_.own, parts_.store.head()});
  auto sorted = taken.heard();
  std::ranges::sort(sorted);
  return sorted;
}

ValueQuery CurrentValues::query(std::uint64_t after) const {
  const base::Lock lock(parts_.mutex);
  // Request all values until one peer's table has been merged. Before that, takenIn() may include old events that this
  // node never received, because the peers no longer remember evicting them and so did not report them as lost.
  return {after, groups().digest(), merged_.empty() ? std::vector<Identity>() : takenIn()};
}

ValuePage CurrentValues::read(const ValueQuery& query) const {
  // Events without a timestamp are always sent, because the peer needs the timestamp that this node assigned.
  const auto lacks = [&query](const Entry& entry) {
    return entry.identity().number > highestOf(query.have, entry.identity().origin) || !isStamped(entry.idempotency());
  };
  const base::Lock lock(parts_.mutex);
  const auto found = std::make_shared<Page>(pageAfter(parts_.values.rows().by_place, placeOf(query.after), lacks));
  ValuePage page{.batch = {{}, found}, .next = numberAt(found->last_place), .more = found->more};
  for (const Value& value : found->values) {
    page.batch.events.push_back(value.entry->view());
    page.stamps.push_back(value.stamp);
  }
  if (page.more || query.groups != groups().digest()) return page;
  page.reached = takenIn();
  for (const auto& [epoch, removal] : parts_.value_intake.forgotten()) {
    const auto known = std::min(removal.number, highestOf(page.reached, epoch));
    if (highestOf(query.have, epoch) >= known) continue;
    page.forgotten.push_back({epoch, known});
    page.missed = std::max(page.missed, removal.stamp);
  }
  return page;
}

bool CurrentValues::merge(const ValuePage& page) {
  std::vector<EntryRef> entries;
  entries.reserve(page.batch.events.size());
  for (const auto& event : page.batch.events) entries.push_back(Entry::make(event));
  const ChangeLock change(parts_, wake_);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    // Do not restore a removed value. If this node published the value, its table once had it. If the channel is
    // missing now, the value was removed and the removal has been forgotten.
    if (entries[i]->identity().origin == parts_.own && parts_.values.find(entries[i]->channel()) == nullptr) continue;
    parts_.value_intake.merge(entries[i], page.stamps.at(i), parts_.retention.latest());
  }
  // `page.forgotten` lists removals that the peer has forgotten and that this node lacked when it sent the query. They
  // may have arrived as events since then, in which case nothing was missed.
  const auto is_here = [taken = takenIn()](const Identity& id) { return id.number <= highestOf(taken, id.origin); };
  merged_.raise(page.reached);
  return page.missed <= started_ || std::ranges::all_of(page.forgotten, is_here);
}

// Functions for transports with an event log.

void CurrentValues::beginLoad(const Tag& epoch) {
  ValueTable::Rows old;
  const ChangeLock change(parts_, wake_);
  old = parts_.values.clear();
  parts_.value_intake.state = State::Loading;
  parts_.value_intake.saved = 0;
  epoch_ = mixed(epoch, groups().digest());
  ++load_;
}

void CurrentValues::load(std::span<const EntryRef> entries) {
  const ChangeLock change(parts_, wake_);
  for (const auto& entry : entries) {
    if (entry->identity().number == 0) {
      parts_.value_intake.addEarlier(entry);
    } else if (entry->kind() != EventKind::Hole) {
      parts_.value_intake.add(entry, parts_.retention.latest());
    }
  }
}

void CurrentValues::unload(std::span<const std::string> channels, std::uint64_t upto) {
  const base::Lock lock(parts_.mutex);
  for (const auto& channel : channels) {
    const Value* value = parts_.values.find(channel);
    if (value != nullptr && numberAt(value->place) <= upto) parts_.values.forget(*value);
  }
}

bool CurrentValues::endLoad(std::uint64_t floor) {
  const ChangeLock change(parts_, wake_);
  if (parts_.value_intake.state != State::Loading) return false;
  parts_.value_intake.state = State::Serving;
  parts_.values.setFloor(floor);
  return true;
}

std::optional<CurrentValues::Unsaved> CurrentValues::unsavedAfter(std::uint64_t saved) {
  const base::Lock lock(parts_.mutex);
  if (parts_.value_intake.state != State::Serving) return std::nullopt;
  parts_.value_intake.saved = saved;
  auto page = pageAfter(parts_.values.rows().by_place, placeOf(saved), [](const Entry& /*entry*/) { return true; });
  Unsaved unsaved{{}, page.more ? numberAt(page.last_place) : head(), head()};
  for (Value& value : page.values) unsaved.entries.push_back(std::move(value.entry));
  return unsaved;
}

void CurrentValues::setCanSave(bool can_save) {
  const base::Lock lock(parts_.mutex);
  parts_.value_intake.can_save = can_save;
}

std::optional<std::vector<EntryRef>> CurrentValues::valuesAfter(std::uint64_t& place) const {
  const base::Lock lock(parts_.mutex);
  auto page = pageAfter(parts_.values.rows().by_place, place, [](const Entry& entry) { return !isRemoval(entry); });
  if (std::exchange(place, page.last_place) == page.last_place) return std::nullopt;
  std::vector<EntryRef> entries;
  entries.reserve(page.values.size());
  for (Value& value : page.values) entries.push_back(std::move(value.entry));
  return entries;
}

bool CurrentValues::lacksValue(std::string_view channel) const {
  if (!covers(channel)) return false;
  const base::Lock lock(parts_.mutex);
  const Value* value = parts_.values.find(channel);
  return value == nullptr || isRemoval(*value->entry);
}

}  // namespace sse::channel
