#include "channel/runs/run.h"

#include <algorithm>
#include <utility>

namespace sse::channel {
namespace {

constexpr unsigned kRunBits = 20;
constexpr unsigned kWriterBits = 32;
/// Each request of a run gets the next writer number. After a failover, at least this many numbers are skipped, which
/// is assumed to be more than the event log has lost.
constexpr std::uint64_t kSkippedWriters = 1 << 16;

std::uint64_t withRandomBits(std::uint64_t number, unsigned bits, std::uint64_t random) {
  return number << bits | random >> (64 - bits);
}

}  // namespace

const Body* Run::find(std::uint64_t key) const {
  if (key == 0 || !begun()) return nullptr;
  if (body.key == key) return &body;
  const auto found = std::ranges::find(earlier, key, &Body::key);
  return found == earlier.end() ? nullptr : &*found;
}

Ending Run::endingFor(std::uint64_t key) const {
  const Body* own = find(key);
  if (own != nullptr && own != &body && !own->complete) return Ending::Stopped;
  return ended() ? shownEnding() : Ending::None;
}

std::uint64_t Run::nextRun(std::int64_t now_ms, std::uint64_t random) const {
  return withRandomBits(std::max(static_cast<std::uint64_t>(now_ms), (id >> kRunBits) + 1), kRunBits, random);
}

std::uint64_t Run::nextWriter(std::uint64_t random, bool skip_lost) const {
  const auto current = writer >> kWriterBits;
  // Skip to a multiple of kSkippedWriters. Two nodes then choose the same number even if they have seen different
  // writers, so `isTwinOfWriter` still detects that they raced.
  const auto next = skip_lost ? (current / kSkippedWriters + 2) * kSkippedWriters : current + 1;
  return withRandomBits(next, kWriterBits, random);
}

bool Run::isTwinOfWriter(std::uint64_t other) const { return other >> kWriterBits == writer >> kWriterBits; }

WriterMark Run::lostEnd() const {
  return {.step = Step::End,
          .ending = Ending::Lost,
          .run = id,
          .writer = writer,
          .count = count,
          .key = body.key,
          .after = touched_id,
          .basis = {.body = body.name, .bytes = body.bytes}};
}

WriterMark Run::repeatedClose() const {
  return {.step = Step::Close,
          .run = id,
          .writer = writer,
          .count = count + 1,
          .key = body.key,
          .from = body.bytes,
          .to = body.bytes,
          .digest = body.digest,
          .timeout_ms = timeout_ms,
          .ttl_ms = ttl_ms};
}

void Run::begin(std::uint64_t number, const Stamped& first, bool is_begin) {
  Run next;
  if (begun()) {
    next.body = body;
    next.earlier = std::move(earlier);
    next.body.of_earlier_run = true;
    for (Body& each : next.earlier) each.of_earlier_run = true;
    next.dropped = last;
    next.dropped_id = last_id;
    next.dropped_ending = ending;
  }
  next.id = number;
  next.start = next.placed = next.renumbered = first.position;
  next.start_id = first.id;
  next.whole = next.measured = is_begin;
  *this = std::move(next);
}

void Run::beginBody(const WriterMark& mark, const Identity& mark_id) {
  if (body.key != 0) earlier.push_back(body);
  if (earlier.size() > kMaxBodies) earlier.erase(earlier.begin());
  // An End mark without a writer comes from a request that only ends the run. Its key does not identify a body.
  const bool has_body = mark.writer != 0;
  body = {.name = has_body ? mark.bodyName() : mark.run, .key = has_body ? mark.key : 0, .last_id = mark_id};
  std::erase_if(earlier, [this](const Body& each) { return each.key == body.key; });
}

void Run::changeWriter(const WriterMark& mark) {
  writer = mark.writer;
  timeout_ms = mark.timeout_ms;
  ttl_ms = mark.ttl_ms;
  about = mark.about;
}

void Run::advance(const WriterMark& mark, const Stamped& stamped) {
  last = stamped.position;
  last_id = touched_id = stamped.id;
  ending = mark.ending;
  failed = mark.failed;
  end = mark.step == Step::End ? stamped.entry : EntryRef();
  if (first_shown == 0 && mark.step < Step::Begin) first_shown = stamped.position;
  if (mark.hasPlace()) {
    placed = stamped.position;
    measured = true;
    body.bytes = mark.to;
    body.digest = mark.digest;
    body.events += mark.step == Step::Piece ? 1 : 0;
    body.complete = mark.completesBody();
    body.last_id = stamped.id;
  }
  if (mark.step == Step::Open && (mark.writer >> kWriterBits) % kSkippedWriters == 0) renumbered = stamped.position;
  if (mark.writer == writer) count = mark.count;
  if (mark.step == Step::Close || mark.step == Step::End) {
    state = Writer::None;
  } else if (mark.writer == writer || state == Writer::None) {
    state = mark.step == Step::Away ? Writer::Away : Writer::Here;
  }
}

}  // namespace sse::channel
