#include "resume/other_nodes.h"

#include <algorithm>
#include <utility>

#include "sse/messages.h"

namespace sse::resume {

CheckpointFinder::CheckpointFinder(Bus& bus, Loop& control, CheckpointStore& store, Duration timeout)
    : bus_(bus), control_(control), store_(store), timeout_(timeout) {
  subscriptions_.push_back(
      bus.subscribe<CheckpointReceived>([this](const CheckpointReceived& message) { received(message); }));
  subscriptions_.push_back(bus.subscribe<CheckpointUnknown>(
      [this](const CheckpointUnknown& message) { nobodyKnows({message.node, message.position}); }));
}

void CheckpointFinder::find(const Identity& position, Done done) {
  control_.post([this, position, done = std::move(done)]() mutable { ask(position, std::move(done)); });
}

void CheckpointFinder::ask(const Identity& position, Done done) {
  auto here = store_.find(position.origin, position.number);
  if (here && here->position == position.number) return done(std::move(here));
  const auto open = open_.find(position);
  if (open != open_.end()) {
    open->second.waiting.push_back(std::move(done));
    return;
  }
  if (open_.size() >= kLimit || wasUnknown(position)) return done(std::move(here));
  auto& question = open_[position];
  question.waiting.push_back(std::move(done));
  question.timer = control_.after(timeout_, [this, position] { nobodyKnows(position); });
  bus_.publish(CheckpointWanted{position.origin, position.number});
}

void CheckpointFinder::received(const CheckpointReceived& message) {
  const Checkpoint& checkpoint = message.checkpoint;
  const Tag& node = checkpoint.node;
  store_.keep(checkpoint, control_.now());
  unknown_.erase(node);
  std::vector<Identity> answered;
  for (auto it = open_.lower_bound({node, checkpoint.position}); it != open_.end() && it->first.origin == node; ++it) {
    if (it->first.number <= message.answers_upto) answered.push_back(it->first);
  }
  for (const auto& position : answered) finish(position);
}

void CheckpointFinder::nobodyKnows(const Identity& position) {
  if (!open_.contains(position)) return;
  const auto now = control_.now();
  std::erase_if(unknown_, [&](const auto& entry) { return entry.second.until <= now; });
  auto& unknown = unknown_[position.origin];
  unknown.position = std::max(unknown.position, position.number);
  unknown.until = now + timeout_;
  finish(position);
}

bool CheckpointFinder::wasUnknown(const Identity& position) const {
  const auto found = unknown_.find(position.origin);
  return found != unknown_.end() && position.number <= found->second.position && control_.now() < found->second.until;
}

void CheckpointFinder::finish(const Identity& position) {
  auto question = open_.extract(position);
  if (question.empty()) return;
  question.mapped().timer.cancel();
  const auto checkpoint = store_.find(position.origin, position.number);
  for (auto& done : question.mapped().waiting) done(checkpoint);
}

OtherNodes::OtherNodes(Parts parts, Duration timeout)
    : parts_(std::move(parts)), timeout_(timeout), finder_(parts_.bus, parts_.control, parts_.store, timeout) {
  subscriptions_.push_back(parts_.bus.subscribe<SyncChanged>([this](const SyncChanged& sync) {
    copying_.store(sync.running, std::memory_order_release);
    schedulePoll();
  }));
  subscriptions_.push_back(parts_.bus.subscribe<LinkChanged>([this](const LinkChanged&) { schedulePoll(); }));
  subscriptions_.push_back(parts_.bus.subscribe<PeerEvents>([this](const PeerEvents&) { schedulePoll(); }));
  subscriptions_.push_back(parts_.bus.subscribe<PeerCaught>([this](const PeerCaught&) { schedulePoll(); }));
  record();
}

/// Records a checkpoint of this node's journal: once at startup, while it is empty, and then every 250 ms if it grew.
void OtherNodes::record() {
  recorder_ = parts_.control.after(Duration(250), [this] { record(); });
  parts_.store.expire(parts_.control.now());
  if (recorded_ == parts_.journal.head()) return;
  const auto now = parts_.journal.checkpoint();
  recorded_ = now.position;
  parts_.store.recordOwn(now, parts_.control.now());
}

std::optional<Checkpoint> OtherNodes::find(const Tag& node, std::uint64_t position) const {
  return parts_.store.find(node, position);
}

bool OtherNodes::knows(const std::vector<Identity>& epochs) const {
  return std::ranges::all_of(parts_.journal.history().strangers(epochs),
                             [this](const Tag& node) { return parts_.linked(node); });
}

std::uint64_t OtherNodes::covered(const Seen& seen) const {
  return parts_.store.covered(seen, parts_.journal.checkpoint());
}

void OtherNodes::ask(const channel::Position& position, std::function<void()> answered) {
  if (parts_.journal.names().followsLog()) {
    return parts_.control.post([this, name = position.deliverer, answered = std::move(answered)]() mutable {
      await(name, std::move(answered));
    });
  }
  finder_.find(position.deliverer,
               [this, position, answered = std::move(answered)](const std::optional<Checkpoint>& found) mutable {
                 if (!found) return answered();
                 wait(Seen::at(position, *found), newestEvents(position, *found), std::move(answered));
               });
}

void OtherNodes::wait(const Seen& seen, std::vector<Identity> events, std::function<void()> answered) {
  std::erase_if(events, [this](const Identity& event) { return hasHad(event); });
  const auto on_its_way = [this](const Identity& event) { return isOnItsWay(event); };
  const bool served = !copying() && knows(seen.numbers()) && std::ranges::none_of(events, on_its_way);
  if (served || waiting_.size() >= kMaxWaiting) return answered();
  auto& one = add(std::move(answered));
  one.events = std::move(events);
  for (const auto& epoch : parts_.journal.history().strangers(seen.numbers())) one.strangers.push_back({epoch, 1});
}

/// Waits until the journal reaches the event ID `name`. It waits even if the ID's epoch is unknown, because the event
/// log may have a new epoch that this node has not seen yet.
void OtherNodes::await(const Identity& name, std::function<void()> answered) {
  if (isHere(name) || waiting_.size() >= kMaxWaiting) return answered();
  add(std::move(answered)).name = name;
}

bool OtherNodes::isHere(const Identity& name) const {
  const auto position = parts_.journal.names().positionOf(name);
  return position && parts_.journal.head() >= *position;
}

OtherNodes::Waiting& OtherNodes::add(std::function<void()> answered) {
  const auto number = ++asked_;
  auto& one = waiting_[number];
  one.answered = std::move(answered);
  one.timer = parts_.control.after(timeout_, [this, number] { answer(number); });
  return one;
}

/// Defers the poll, because the journal and the cluster must handle the same bus message first and may receive it
/// later.
void OtherNodes::schedulePoll() {
  if (!waiting_.empty() && !std::exchange(poll_scheduled_, true)) parts_.control.post([this] { poll(); });
}

bool OtherNodes::isServed(const Waiting& one) const {
  if (one.name) return isHere(*one.name);
  return knows(one.strangers) &&
         std::ranges::none_of(one.events, [this](const Identity& id) { return isOnItsWay(id); });
}

void OtherNodes::poll() {
  poll_scheduled_ = false;
  if (copying()) return;
  std::vector<std::uint64_t> known;
  for (const auto& [number, one] : waiting_) {
    if (isServed(one)) known.push_back(number);
  }
  for (const auto number : known) answer(number);
}

void OtherNodes::answer(std::uint64_t number) {
  if (const auto one = waiting_.extract(number)) one.mapped().answered();
}

}  // namespace sse::resume
