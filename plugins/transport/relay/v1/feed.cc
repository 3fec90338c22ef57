#include "transport/relay/v1/feed.h"

#include <algorithm>
#include <utility>

namespace sse::relay::released {
namespace {

constexpr std::size_t kFloorsPerFrame = 2048;  // limit of channel names plus event IDs in one Floors frame

/// Returns the position of the newest lost entry, or 0. If the journal reports a hole without a position, everything
/// before the first retained entry counts as lost.
std::uint64_t lostUpTo(const JournalRead& got) {
  if (!got.hole) return 0;
  if (got.lost != 0) return got.lost;
  return got.batch.events.empty() ? got.next : got.batch.events.front().position - 1;
}

}  // namespace

bool Feed::want(const relay::Frame& frame, Hello& theirs) {
  const auto* raw = std::get_if<ReleasedFrame>(&frame);
  const auto decoded = raw == nullptr || wanted_ ? std::nullopt : decode(*raw);
  const auto* want = decoded ? std::get_if<Want>(&*decoded) : nullptr;
  if (want == nullptr) return false;
  wanted_ = answering_ = true;
  theirs.age = want->age;
  labels_ = theirs.released.labels;
  scope_ = want->scope;
  cursor_ = want->after;
  reached_ = journal_.versions();
  wanted_at_ = journal_.checkpoint();
  if (scope_ == Scope::All) journal_.eachCheckpoint([this](const Checkpoint& each) { checkpoints_.push(each); });
  return true;
}

std::optional<Batch> Feed::next() {
  if (answering_ && cursor_ >= wanted_at_.position) return finish();
  const auto got = journal_.read(cursor_, scope_, kBatchEvents, kBatchBytes);
  if (got.next <= cursor_) return std::nullopt;
  cursor_ = got.next;
  std::string frames;
  std::uint64_t count = 0;
  std::span<const EventView> events(got.batch.events);
  if (const auto lost = lostUpTo(got); scope_ == Scope::Own && lost != 0 && lost <= cursor_) {
    const auto behind = std::ranges::partition_point(events, [&](const auto& one) { return one.id.number <= lost; });
    const auto before = static_cast<std::size_t>(behind - events.begin());
    if (before > 0) count += append(frames, events[before - 1].position, events.first(before));
    events = events.subspan(before);
    encode(frames, Hole{{journal_.tag(), lost}});
    counters_.holes.add();
  }
  count += append(frames, cursor_, events);
  return Batch(std::move(frames), count);
}

/// Encodes `events`, which extend to the position `next`, and returns how many were encoded. An event that the peer's
/// decoder would reject is replaced with a Hole. No frame carries a position beyond a Hole that follows it: if the link
/// broke between the two, the peer would resume after the Hole and miss it.
std::uint64_t Feed::append(std::string& frames, std::uint64_t next, std::span<const EventView> events) const {
  std::uint64_t count = 0;
  while (!events.empty()) {
    const auto bad = std::ranges::find_if_not(events, [this](const auto& one) { return isRelayable(one, labels_); });
    const std::vector<EventView> good(events.begin(), bad);
    count += good.size();
    if (!good.empty()) released::encode(frames, Events{bad == events.end() ? next : good.back().position, good});
    if (bad == events.end()) break;
    encode(frames, Hole{bad->id});
    events = events.subspan(good.size() + 1);
  }
  return count;
}

Batch Feed::finish() {
  std::string frames;
  if (scope_ == Scope::All) {
    appendFloors(frames);
    return Batch(std::move(frames));
  }
  encodeSome(frames, checkpoints_);
  answering_ = !checkpoints_.empty();
  if (!answering_) encode(frames, Filled{wanted_at_});
  return Batch(std::move(frames));
}

/// Appends the next Floors frame, which lists lost ranges. The ranges are read from the journal after the last event,
/// so that they cover the events that were evicted before they could be sent.
void Feed::appendFloors(std::string& frames) {
  if (!floors_) floors_ = journal_.floors();
  auto& rest = floors_->channels;
  Floors part{reached_, floors_->everywhere, {}};
  for (std::size_t ids = 0; !rest.empty() && part.channels.size() + ids < kFloorsPerFrame; rest.pop_back()) {
    ids += rest.back().second.size();
    part.channels.push_back(std::move(rest.back()));
  }
  released::encode(frames, part);
  if (!rest.empty()) return;
  floors_.reset();
  scope_ = Scope::Own;
}

}  // namespace sse::relay::released
