#include "channel/growth.h"

#include <algorithm>
#include <utility>

#include "base/tag.h"

namespace sse::channel {
namespace {

// Behind what counts, the numbers of runs and writers have random bits: of two that were made at the same time on
// different nodes, all nodes take the same for the later one.
constexpr unsigned kRunBits = 20;
constexpr unsigned kWriterBits = 32;

std::uint64_t withRandomBits(std::uint64_t number, unsigned bits) {
  return number << bits | base::randomNumber() >> (64 - bits);
}

/// Whether the mark tells how long its body is.
bool hasPlace(const Mark& mark) {
  return mark.step == Step::Piece || mark.step == Step::Close || (mark.ending == Ending::Done && mark.writer != 0);
}

}  // namespace

const Body* Run::find(std::uint64_t key) const {
  if (key == 0 || !begun()) return nullptr;
  if (body.key == key) return &body;
  const auto found = std::ranges::find(earlier, key, &Body::key);
  return found == earlier.end() ? nullptr : &*found;
}

std::uint64_t Run::nextRun(std::int64_t now_ms) const {
  return withRandomBits(std::max(static_cast<std::uint64_t>(now_ms), (id >> kRunBits) + 1), kRunBits);
}

std::uint64_t Run::nextWriter() const { return withRandomBits((writer >> kWriterBits) + 1, kWriterBits); }

Growth::Verdict Growth::judge(const Mark& mark, const Setting& setting) const {
  if (mark.edits != Edits::No) {
    const bool first = mark.after.number >= std::max(run_.edits.changed, run_.last_id.number);
    return first || !setting.ordered ? Verdict::Take : Verdict::Leave;
  }
  if (run_.edited) return Verdict::Leave;
  if (mark.step == Step::Begin) return judgeBegin(mark, setting);
  if (mark.run != run_.id || run_.deleted) return mark.run > run_.id ? Verdict::Take : Verdict::Leave;
  const auto place = std::pair(mark.writer, mark.count) <=> std::pair(run_.writer, run_.count);
  // A node that was cut off has taken the writer for lost. The others have not, so the run goes on here, too.
  const bool revives = run_.ending == Ending::Lost && mark.ending != Ending::Lost && !setting.ordered;
  if (run_.ended() && !(revives && place > 0)) return Verdict::Leave;
  if (mark.step == Step::End && !hasPlace(mark)) return mark.writer == 0 || place >= 0 ? Verdict::Take : Verdict::Leave;
  if (place <= 0) return Verdict::Leave;
  if (mark.step != Step::Open) return hasPlace(mark) ? judgePlace(mark, setting) : Verdict::Take;
  const bool second = setting.ordered && mark.writer >> kWriterBits == run_.writer >> kWriterBits;
  const Body* known = run_.find(mark.key);
  return second || (known != nullptr && known->complete) ? Verdict::Leave : Verdict::Take;
}

Growth::Verdict Growth::judgeBegin(const Mark& mark, const Setting& setting) const {
  // With the relay, a writer may move to a node that has not heard of its run yet.
  if (const Body* known = run_.find(mark.key)) {
    const bool moved = !setting.ordered && known == &run_.body && run_.growing() && mark.run > run_.id;
    return moved ? Verdict::Take : Verdict::Leave;
  }
  if (setting.ordered) return run_.growing() && !setting.excused ? Verdict::Leave : Verdict::Take;
  if (mark.run <= run_.id) return Verdict::Leave;
  return run_.growing() && !setting.excused ? Verdict::Gap : Verdict::Take;
}

/// A log may refuse one piece and take the next. That one is left out, and the writer sends both again.
Growth::Verdict Growth::judgePlace(const Mark& mark, const Setting& setting) const {
  const bool same = mark.writer == run_.writer || run_.find(mark.key) == &run_.body;
  const std::uint64_t have = same ? run_.body.bytes : 0;
  const bool excused = setting.excused || !run_.measured;
  if (mark.from > have) return excused ? Verdict::Take : setting.ordered ? Verdict::Leave : Verdict::Gap;
  if (mark.from == have || mark.step != Step::Piece) return Verdict::Take;
  return mark.to <= have ? Verdict::Leave : Verdict::Trim;
}

void Growth::take(const Mark& mark, const EntryRef& entry, std::uint64_t position, const Identity& id) {
  if (mark.edits != Edits::No) return edit(mark, entry, position, id);
  const bool moved = run_.growing() && run_.find(mark.key) == &run_.body;
  const bool begins = (mark.run != run_.id || run_.deleted) && !moved;
  if (begins) begin(mark, position);
  if (run_.end) leaveOut(std::exchange(run_.end, {})->position());
  if (begins || mark.run != run_.id || (mark.writer != 0 && mark.writer != run_.writer)) open(mark);
  run_.id = mark.run;
  run_.last = position;
  run_.last_id = id;
  if (mark.writer != 0) run_.count = mark.count;
  if (hasPlace(mark)) {
    const bool piece = mark.step == Step::Piece;
    run_.placed = position;
    run_.measured = true;
    run_.body = {mark.key, mark.to, mark.digest, run_.body.events + (piece ? 1 : 0), !piece};
  }
  const bool leaves = mark.step == Step::Close || mark.step == Step::End;
  run_.state = leaves ? Run::Writer::None : mark.step == Step::Away ? Run::Writer::Away : Run::Writer::Here;
  run_.ending = mark.step == Step::End ? mark.ending : Ending::None;
  if (mark.step == Step::End) run_.end = entry;
  turn->store(run_.growing() ? run_.writer : 0, std::memory_order_relaxed);
}

/// Edits behind the End repeat its ending, for a node that has not read the End.
void Growth::edit(const Mark& mark, const EntryRef& entry, std::uint64_t position, const Identity& id) {
  if (mark.run != run_.id || run_.deleted) {
    begin(mark, position);
    values_.clear();
    value_bytes_ = 0;
    turn->store(0, std::memory_order_relaxed);
    run_.whole = mark.count == 1;
  }
  if (run_.ending == Ending::None) {
    run_.last = run_.placed = position;
    run_.last_id = id;
    run_.ending = mark.ending;
    if (mark.step == Step::End) run_.end = entry;
  }
  run_.id = mark.run;
  run_.edited = true;
  run_.count = mark.count;
  run_.ttl_ms = mark.ttl_ms;
  run_.edits = {mark.count == 1 ? id.number : mark.to, mark.edits == Edits::Event ? id.number : mark.from, id.number};
  for (const auto& [name, value] : valuesIn(mark.about)) set(name, value);
}

void Growth::set(const std::string& name, const std::string& value) {
  constexpr std::size_t kEach = 100;
  const auto [place, added] = values_.try_emplace(name);
  value_bytes_ += (added ? kEach + name.size() : 0) + value.size() - place->second.size();
  place->second = value;
}

void Growth::begin(const Mark& mark, std::uint64_t position) {
  Run next;
  if (run_.begun()) {
    next.body = run_.body;
    next.earlier = std::move(run_.earlier);
    next.dropped = run_.last;
    next.dropped_id = run_.last_id;
  }
  next.start = next.placed = position;
  next.whole = next.measured = mark.step == Step::Begin;
  run_ = std::move(next);
}

void Growth::open(const Mark& mark) {
  run_.writer = mark.writer;
  run_.timeout_ms = mark.timeout_ms;
  run_.ttl_ms = mark.ttl_ms;
  run_.about = mark.about;
  if (mark.key != 0 && mark.key == run_.body.key) return;
  if (run_.body.key != 0) run_.earlier.push_back(run_.body);
  if (run_.earlier.size() > kMostBodies) run_.earlier.erase(run_.earlier.begin());
  run_.body = {mark.key};
}

void Growth::replay(const EntryRef& entry, bool excused) {
  const Mark mark = markOf(entry->idempotency());
  if (asksForPause(mark)) return;
  if (judge(mark, {true, excused}) == Verdict::Leave) return leaveOut(entry->position());
  take(mark, entry, entry->position(), entry->identity());
}

void Growth::erase(std::uint64_t number) {
  // The runs of Edits have random numbers, which say nothing of their order.
  const auto id = run_.edited ? 0 : run_.id;
  values_.clear();
  value_bytes_ = 0;
  run_ = {};
  run_.edits.changed = number;
  run_.id = id;
  run_.deleted = true;
  turn->store(0, std::memory_order_relaxed);
}

void Growth::complete(const Growth& older, std::uint64_t until) {
  if (older.run_.id != run_.id || run_.whole) return;
  run_.start = older.run_.start;
  run_.whole = older.run_.whole;
  run_.dropped = older.run_.dropped;
  run_.dropped_id = older.run_.dropped_id;
  if (!run_.edited && until >= run_.last) run_ = older.run_;
  if (!run_.measured && run_.body.key == older.run_.body.key) run_.body = older.run_.body;
  if (run_.edited && older.run_.ended()) {
    run_.end = older.run_.end;
    run_.last = older.run_.last;
    run_.last_id = older.run_.last_id;
  }
  for (const auto& [name, value] : older.values_) {
    if (!values_.contains(name)) set(name, value);
  }
  for (const auto position : older.left_out_) leaveOut(position);
}

void Growth::leaveOut(std::uint64_t position) {
  left_out_.insert(std::ranges::upper_bound(left_out_, position), position);
  if (left_out_.size() > kMostLeftOut) left_out_.erase(left_out_.begin());
}

bool Growth::isLeftOut(std::uint64_t position) const { return std::ranges::binary_search(left_out_, position); }

}  // namespace sse::channel
