#include "channel/arrivals.h"

#include <algorithm>
#include <utility>

#include "channel/runs/posted_events.h"

namespace sse::channel {
namespace {

const Tag& epochOf(const Loss& loss) { return loss.upto.origin; }
const Tag& epochOf(const EventView& event) { return event.id.origin; }

EventView olderBy(std::int64_t waited_us, EventView event) {
  const auto age_ms = std::clamp<std::int64_t>(event.age_ms + waited_us / 1000, 0, kUnknownAge - 1);
  if (event.age_ms != kUnknownAge) event.age_ms = static_cast<std::uint32_t>(age_ms);
  return event;
}

}  // namespace

template <typename Item, typename Add>
void Arrivals::sort(std::span<const Item> items, bool serving, std::int64_t now_us, const Add& add) {
  const auto uptime_ms = (now_us - started_us_) / 1000;
  std::size_t begin = 0;
  for (std::size_t i = 0; serving && i < items.size(); ++i) {
    const Tag& epoch = epochOf(items[i]);
    const bool old = items[i].age_ms == kUnknownAge || items[i].age_ms > uptime_ms;
    const bool late = old && !followed_.knows(epoch);
    if (!late && !held_epochs_.knows(epoch)) continue;
    if (begin < i) add(items.subspan(begin, i - begin));
    begin = late ? i + 1 : i;
    if (late) {
      held_bytes_ += held_.emplace_back(Entry::make(items[i]))->footprint();
      held_epochs_.note(epoch);
    } else {
      release(now_us);
    }
  }
  if (begin < items.size()) add(items.subspan(begin));
}

Arrivals::Taken Arrivals::take(std::span<const Loss> losses, std::span<const EventView> events, bool serving,
                               std::int64_t now_us) {
  Turn turn{serving, now_us};
  sort(losses, serving, now_us, [&](auto news) { turn.taken.gaps += journal_.appendLosses(news, !serving, now_us); });
  // Events from an event log are already in order and must not wait. Their marks may name a predecessor from an earlier
  // epoch of the log, which would never arrive.
  if (journal_.names().followsLog()) {
    pass(events, turn);
  } else {
    lineUp(events, turn);
  }
  passLines(turn);
  if (held_bytes_ > 0 && held_bytes_ > journal_.budget() / 4) release(now_us);
  while (!held_calls_.empty() && (lines_.empty() || held_calls_.begin()->first <= now_us)) {
    held_calls_.extract(held_calls_.begin()).mapped()();
  }
  return turn.taken;
}

void Arrivals::whenInOrder(std::function<void()> done, std::int64_t deadline_us) {
  if (lines_.empty()) return done();
  held_calls_.emplace(deadline_us, std::move(done));
}

Arrivals::Taken Arrivals::tick(bool serving, std::int64_t now_us) { return take({}, {}, serving, now_us); }

void Arrivals::pass(std::span<const EventView> events, Turn& turn) {
  sort(events, turn.serving, turn.now_us,
       [&](auto news) { turn.taken.repeated += journal_.appendForeign(news, turn.now_us); });
}

bool Arrivals::hasCome(const Identity& event) const {
  return held_epochs_.knows(event.origin) || journal_.history().hasHad(event);
}

std::optional<Identity> Arrivals::missingBefore(const EventView& event) const {
  const auto is_missing = [&](const Identity& id) {
    return id.number != 0 && id.origin != event.id.origin && !hasCome(id);
  };
  if (const auto after = predecessorOf(event.idempotency); is_missing(after)) return after;
  const auto posted = PostedEvents::decode(postedOf(event.idempotency));
  const auto missing = std::ranges::find_if(posted.newest, is_missing);
  return missing != posted.newest.end() ? std::optional(*missing) : std::nullopt;
}

/// Calls `pass` for the events that are in order. An event whose predecessor has not arrived is queued in `lines_`, as
/// are all later events of its epoch.
void Arrivals::lineUp(std::span<const EventView> events, Turn& turn) {
  std::size_t begin = 0;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const auto& event = events[i];
    auto line = lines_.find(event.id.origin);
    const auto after = predecessorOf(event.idempotency);
    const bool follows_other_epoch = after.number != 0 && after.origin != event.id.origin;
    if (line == lines_.end() && !follows_other_epoch && postedOf(event.idempotency).empty()) continue;
    pass(events.subspan(begin, i - begin), turn);
    begin = i;
    if (line == lines_.end()) {
      const auto missing = missingBefore(event);
      if (!missing) continue;
      line = lines_.emplace(event.id.origin, Line{*missing}).first;
    }
    line->second.bytes += line->second.entries.emplace_back(Entry::make(event))->footprint();
    line->second.came_us.push_back(turn.now_us);
    ++begin;
  }
  pass(events.subspan(begin), turn);
}

void Arrivals::passLines(Turn& turn) {
  for (auto due = findDueLine(turn.now_us); due != lines_.end(); due = findDueLine(turn.now_us)) {
    advance(due->second, turn);
    if (!due->second.entries.empty()) continue;
    const Identity reached{due->first, due->second.reached};
    lines_.erase(due);
    if (reached.number != 0) caught({reached}, turn.now_us);
  }
}

/// Prefers a queue that can continue without a gap, and then the oldest, because it may hold what the others await.
std::map<Tag, Arrivals::Line>::iterator Arrivals::findDueLine(std::int64_t now_us) {
  auto oldest = lines_.end();
  for (auto each = lines_.begin(); each != lines_.end(); ++each) {
    const Line& line = each->second;
    if (hasCome(line.awaited)) return each;
    const bool must_give_up = line.came_us.front() + kLongestWaitUs <= now_us || line.bytes > journal_.budget() / 4;
    const bool is_older = oldest == lines_.end() || line.came_us.front() < oldest->second.came_us.front();
    if (must_give_up && is_older) oldest = each;
  }
  return oldest;
}

/// Ends the wait for `line.awaited`, with a gap if necessary, and passes the events up to the next one that must wait.
void Arrivals::advance(Line& line, Turn& turn) {
  const bool gives_up = !hasCome(line.awaited);
  if (gives_up) {
    const Loss loss{std::string(line.entries.front()->channel()), line.awaited, 0, true};
    turn.taken.gaps += journal_.appendLosses({&loss, 1}, !turn.serving, turn.now_us);
  }
  std::vector<EventView> events;
  for (std::size_t i = 0; i < line.entries.size(); ++i) {
    const auto event = line.entries[i]->view();
    if (const auto missing = gives_up && i == 0 ? std::nullopt : missingBefore(event)) {
      line.awaited = *missing;
      break;
    }
    events.push_back(olderBy(turn.now_us - line.came_us[i], event));
  }
  pass(events, turn);
  for (std::size_t i = 0; i < events.size(); ++i) {
    line.bytes -= line.entries.front()->footprint();
    line.entries.pop_front();
    line.came_us.pop_front();
  }
}

std::size_t Arrivals::waiting() const {
  std::size_t count = 0;
  for (const auto& [epoch, line] : lines_) count += line.entries.size();
  return count;
}

void Arrivals::caught(const std::vector<Identity>& reached, std::int64_t now_us) {
  release(now_us);
  std::vector<Identity> now;
  for (const auto& id : reached) {
    const auto line = lines_.find(id.origin);
    if (line != lines_.end()) line->second.reached = std::max(line->second.reached, id.number);
    if (line == lines_.end()) now.push_back(id);
  }
  journal_.reach(now);
  for (const auto& id : now) followed_.note(id.origin);
}

void Arrivals::release(std::int64_t now_us) {
  if (held_.empty()) return;
  journal_.appendLate(std::exchange(held_, {}), now_us);
  held_epochs_ = {};
  held_bytes_ = 0;
}

}  // namespace sse::channel
