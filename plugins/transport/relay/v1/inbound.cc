#include "transport/relay/v1/inbound.h"

#include <algorithm>

namespace sse::relay::released {

void Inbound::sendWant(const relay::Want& want) {
  Want asked{want.scope, want.scope == Scope::All ? 0 : highestOf(want.have, peer().tag)};
  if (peer().released.ages) asked.age = hub_.hello(kReleasedVersion).age;
  if (want.scope == Scope::All) copy_ = Copy{want.have};
  std::string bytes;
  encode(bytes, asked);
  link().send(std::make_shared<const std::string>(std::move(bytes)));
  link().flush();
}

bool Inbound::takeAnswer(relay::Frame& frame, const std::shared_ptr<const void>& storage) {
  const auto* raw = std::get_if<ReleasedFrame>(&frame);
  auto decoded = raw == nullptr ? std::nullopt : decode(*raw);
  if (!decoded) return false;
  if (auto* events = std::get_if<Events>(&*decoded)) {
    takeEvents(std::move(*events), storage);
  } else if (const auto* hole = std::get_if<Hole>(&*decoded)) {
    copy_ ? loseAnywhere(hole->id) : handOver({.peer = {}, .batch = {}, .hole = hole->id});
  } else if (auto* floors = std::get_if<Floors>(&*decoded); floors != nullptr && copy_) {
    takeFloors(std::move(*floors));
  } else if (auto* filled = std::get_if<Filled>(&*decoded); filled != nullptr && asking()) {
    takeFilled(std::move(*filled));
  } else {
    return false;
  }
  return true;
}

void Inbound::takeEvents(Events events, const std::shared_ptr<const void>& storage) {
  const auto count = events.events.size();
  hub_.counters.events_received.add(count);
  const bool young = peer().released.young || olderBy().value_or(Duration(1)) < Duration::zero();
  std::size_t bytes = 0;
  for (auto& event : events.events) {
    const bool news = event.id.origin == peer().tag && (young || event.id.number > peer().head);
    if (asking() && !news) event.age_ms = kUnknownAge;
    bytes += sizeof(event) + event.body.size();
  }
  if (!copy_) {
    confirm(events.next, count);
    return handOver({.peer = {}, .batch = {std::move(events.events), storage}, .hole = {}});
  }
  copy_->received = {events.next, copy_->received.count + count};
  std::erase_if(events.events,
                [this](const auto& one) { return one.id.number <= highestOf(copy_->have, one.id.origin); });
  if (events.events.empty()) return;
  copy_->batches.emplace_back(EventBatch{std::move(events.events), storage}, bytes);
  copy_->bytes += bytes;
  for (; copy_->bytes > hub_.host.journal().budget() && copy_->batches.size() > 1; copy_->batches.pop_front()) {
    for (const auto& event : copy_->batches.front().first.events) loseAnywhere(event.id);
    copy_->bytes -= copy_->batches.front().second;
  }
}

void Inbound::loseAnywhere(const Identity& id) {
  auto& number = copy_->lost_anywhere[id.origin];
  number = std::max(number, id.number);
}

void Inbound::takeFloors(Floors floors) {
  copy_->reached = std::move(floors.reached);
  for (const auto& id : floors.everywhere) loseAnywhere(id);
  const auto most = hub_.host.journal().budget() / sizeof(Loss);
  for (const auto& [channel, ids] : floors.channels) {
    for (const auto& id : ids) {
      if (id.number <= highestOf(copy_->have, id.origin)) continue;
      copy_->losses.size() < most ? copy_->losses.push_back({channel, id, kUnknownAge}) : loseAnywhere(id);
    }
  }
}

/// Handles the frame that ends the response to the Want. The highest number of the peer's own events is taken from its
/// handshake (Hello), not from the checkpoint: the Hello has an event number, as other nodes know it, whereas the
/// checkpoint has a position in the peer's journal.
void Inbound::takeFilled(Filled filled) {
  Caught caught{true, {{peer().tag, peer().head}}};
  if (copy_) {
    auto copy = *std::exchange(copy_, std::nullopt);
    for (const auto& [epoch, number] : copy.lost_anywhere) {
      if (number > highestOf(copy.have, epoch)) copy.losses.push_back({"", {epoch, number}, kUnknownAge});
    }
    handOver({.peer = {}, .batch = {}, .hole = {}, .losses = std::move(copy.losses)});
    for (auto& [batch, bytes] : copy.batches) handOver({.peer = {}, .batch = std::move(batch), .hole = {}});
    confirm(copy.received.position, copy.received.count);
    caught.reached.insert(caught.reached.end(), copy.reached.begin(), copy.reached.end());
  }
  takeCheckpoint(std::move(filled.checkpoint));
  takeCaught(caught);
}

bool Recopies::due(const Tag* peer, Clock::time_point now) {
  if (peer == nullptr) since_.reset();
  if (peer == nullptr) return false;
  if (!since_) since_ = now;
  if (now - *since_ < kSettled || (last_ && now - *last_ < kApart)) return false;
  last_ = now;
  chosen_ = *peer;
  return true;
}

}  // namespace sse::relay::released
