#include "transport/relay/feed.h"

#include <algorithm>
#include <utility>

namespace sse::relay {
namespace {

/// Raises the entry for the epoch of `id` in the version vector `ids` to at least `id.number`. `ids` is sorted by
/// epoch.
void raiseIn(std::vector<Identity>& ids, const Identity& id) {
  const auto found = std::ranges::lower_bound(ids, id.origin, {}, &Identity::origin);
  if (found == ids.end() || found->origin != id.origin) {
    ids.insert(found, id);
  } else {
    found->number = std::max(found->number, id.number);
  }
}

}  // namespace

void Feed::encodeSome(std::string& frames, CheckpointQueue& checkpoints) const {
  while (!checkpoints.empty() && frames.size() < kBatchBytes) encode(frames, CheckpointFrame{checkpoints.pop()}, runs_);
}

bool VectorFeed::want(const Frame& frame, Hello& theirs) {
  const auto* want = std::get_if<Want>(&frame);
  if (want == nullptr || answering_) return false;
  runs_ = theirs.runs;
  const Tag own = journal_.tag();
  // The order matters: an event that this node publishes between these two calls lies after `now`, but is included in
  // `versions`.
  const auto now = journal_.checkpoint();
  const auto versions = journal_.versions();
  const auto own_head = highestOf(versions, own);

  peer_ = {want->scope};
  for (const auto& id : want->have) raiseIn(peer_.have, id);
  cursor_ = std::max(cursor_, std::min(highestOf(peer_.have, own), own_head));
  for (const auto& epoch : want->except) raiseIn(peer_.have, {epoch, UINT64_MAX});
  chooseCheckpoints();
  if (cursor_ >= own_head) cursor_ = std::max(cursor_, now.position);
  peer_.after = want->scope == Scope::All ? std::min(peer_.after, cursor_) : cursor_;
  raiseIn(peer_.have, {own, cursor_});

  caught_ = {};
  std::ranges::copy_if(versions, std::back_inserter(caught_.reached), [&](const Identity& id) {
    return id.origin == own || (want->scope == Scope::All && highestOf(peer_.have, id.origin) != UINT64_MAX);
  });
  target_ = std::max(now.position, own_head);
  checkpoints_.push(now);
  at_target_ = false;
  answering_ = true;
  return true;
}

/// Queues the checkpoints that belong to the events that the peer lacks. The search for events of other epochs starts
/// at this node's newest checkpoint whose events the peer already has.
void VectorFeed::chooseCheckpoints() {
  const Tag own = journal_.tag();
  const bool all = peer_.scope == Scope::All;
  const auto has = [&](const Identity& id) {
    return id.origin == own || id.number <= highestOf(peer_.have, id.origin);
  };
  journal_.eachCheckpoint([&](const Checkpoint& each) {
    if (all && each.node == own && std::ranges::all_of(each.highest, has)) peer_.after = each.position;
    if ((!all && each.node != own) || each.position < highestOf(peer_.have, each.node)) return;
    auto& handed = handed_[each.node];
    if (each.position < handed) return;
    handed = each.position + 1;
    checkpoints_.push(each);
  });
}

std::optional<Batch> VectorFeed::next() {
  if (answering_) return at_target_ ? finish() : read().value_or(Batch({}));
  if (own_lost_ == 0 || own_lost_ > cursor_) return read();
  std::string frames;
  encode(frames, Caught{false, {{journal_.tag(), std::exchange(own_lost_, 0)}}});
  return Batch(std::move(frames));
}

std::optional<Batch> VectorFeed::read() {
  if (!answering_ && last_.batch && last_.after == cursor_) {
    peer_.after = cursor_ = last_.next;
    return last_.batch;
  }
  const auto after = peer_.after;
  auto got = journal_.readFor(peer_, kBatchEvents, kBatchBytes);
  const bool more_losses = got.more && got.next == after;
  peer_.after = std::max(after, got.next);
  peer_.losses_after = got.losses_next;
  cursor_ = std::max(cursor_, peer_.after);
  at_target_ = !more_losses && peer_.after >= target_;
  if (peer_.after == after && !more_losses && got.losses.empty()) return std::nullopt;
  const bool same_for_all = !got.hole && got.losses.empty();
  auto batch = encodeRead(got);
  if (!answering_ && same_for_all && own_lost_ == 0) last_ = {after, cursor_, batch};
  return batch;
}

/// An event that the peer's decoder would reject is replaced with a lost range.
Batch VectorFeed::encodeRead(JournalRead& got) {
  auto& events = got.batch.events;
  std::erase_if(events, [&got](const EventView& event) {
    const bool bad = !isRelayable(event, true);
    if (bad) got.losses.push_back({"", event.id, event.age_ms});
    return bad;
  });
  for (const auto& loss : got.losses) {
    if (loss.upto.origin == journal_.tag()) own_lost_ = std::max(own_lost_, loss.upto.number);
  }
  if (peer_.scope == Scope::All) {
    for (const auto& event : events) raiseIn(peer_.have, event.id);
  }
  if (peer_.scope == Scope::Own) counters_.holes.add(got.losses.size());
  const auto count = events.size();
  std::string frames;
  if (!got.losses.empty()) encode(frames, Lost{std::move(got.losses)}, runs_);
  if (count > 0) encode(frames, Events{cursor_, std::move(events)});
  return Batch(std::move(frames), count);
}

Batch VectorFeed::finish() {
  std::string frames;
  encodeSome(frames, checkpoints_);
  if (!checkpoints_.empty()) return Batch(std::move(frames));
  if (own_lost_ <= highestOf(caught_.reached, journal_.tag())) own_lost_ = 0;
  encode(frames, std::exchange(caught_, {}));
  peer_ = {Scope::Own, cursor_, peer_.losses_after};
  answering_ = false;
  return Batch(std::move(frames));
}

}  // namespace sse::relay
