#include "replica/run_recovery.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace sse::replica {
namespace {

constexpr Duration kRecoveryRetryDelay{1000};

}  // namespace

void RunRecovery::Recovery::add(const channel::EntryRef& entry) {
  auto& run_state = found.run_state;
  // A hole without a position stands for events that only this node has missed, so it is not a loss in the log.
  if (entry->kind() == EventKind::Hole && entry->position() != 0) found.holes.add(entry->view());
  if (entry->kind() == EventKind::Hole && entry->position() == 0) has_missed_events = run_state.run.needs_gap = true;
  if (entry->channel().empty()) return;
  if (entry->step() != channel::Step::None) {
    const channel::Stamped stamped{entry, entry->position(), entry->identity()};
    const auto mark = channel::parseMark(entry->idempotency());
    auto loss = found.holes.before(mark, stamped, run_state.run);
    if (has_missed_events) loss.is_possible = loss.is_unbounded = true;
    if (found.lost != 0) loss.unread_upto = found.lost - (stamped.position - stamped.id.number);
    run_state.addFromLog(mark, stamped, loss, max_rejected_ranges);
    has_marks = true;
    has_missed_events = has_missed_events && run_state.run.placed != entry->position();
  } else if (entry->kind() == EventKind::DeleteChannel) {
    run_state.erase(entry->identity().number, entry->position());
    has_missed_events = has_marks = false;
    found.plain = false;
  } else if (entry->deliverable()) {
    run_state.noteOrdinary(entry->identity());
    found.plain = true;
  }
}

RunRecovery::RunRecovery(channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control, Metrics& metrics)
    : journal_(journal),
      pages_(pages),
      control_(control),
      queue_("recoveries", kSubscriberLimits, control, metrics),
      on_events_(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { onEvents(message); })) {}

void RunRecovery::add(const std::string& channel, Done done, const channel::Requester& requester) {
  const auto running = running_.find(channel);
  const bool is_new = running == running_.end();
  if (is_new && requester.isClient()) return enqueue(channel, std::move(done), requester);
  const bool is_full = is_new ? running_.size() >= kMaxRunning : running->second.waiting.size() >= kMaxCallers;
  if (is_full && done) {
    queue_.noteRejected();
    return control_.post([done = std::move(done)] { done(false); });
  }
  Recovery& recovery = is_new ? begin(channel, requester) : running->second;
  if (!requester.isClient()) recovery.reader = requester;
  if (done) recovery.waiting.push_back(std::move(done));
}

void RunRecovery::enqueue(const std::string& channel, Done done, const channel::Requester& requester) {
  const std::pair key{channel, ++last_ticket_};
  queued_.emplace(key, std::move(done));
  const auto start = [this, key](const FairQueue::Key& lane) {
    if (!queued_.contains(key)) return false;
    begin(key.first, {lane.identity, lane.address_hash, interest_}).lane = lane;
    return true;
  };
  const auto drop = [this, key] {
    if (const auto caller = queued_.extract(key)) caller.mapped()(false);
  };
  queue_.add({requester, kMaxWait, start, drop});
}

RunRecovery::Recovery& RunRecovery::begin(const std::string& channel, channel::Requester reader) {
  Recovery& recovery = running_[channel];
  auto caller = queued_.lower_bound({channel, 0});
  for (; caller != queued_.end() && caller->first.first == channel; caller = queued_.erase(caller)) {
    recovery.waiting.push_back(std::move(caller->second));
  }
  recovery.reader = std::move(reader);
  recovery.until = journal_.head();
  recovery.max_rejected_ranges = journal_.runs().maxRejectedRanges();
  readAfter(channel, journal_.names().base());
  return recovery;
}

void RunRecovery::addInBackground(const std::string& channel) {
  background_.push_back(channel);
  startBackground();
}

void RunRecovery::startBackground() {
  while (running_in_background_ < kMaxInBackground && !background_.empty()) {
    const auto channel = std::move(background_.front());
    background_.pop_front();
    ++running_in_background_;
    add(channel, [this, channel](bool known) {
      --running_in_background_;
      if (known) return startBackground();
      background_.push_back(channel);
      background_retry_ = control_.after(kRecoveryRetryDelay, [this] { startBackground(); });
    });
  }
}

/// Buffers new events for the recoveries in progress, and starts recovering channels whose marks the journal has
/// skipped. The journal has already processed `message`.
void RunRecovery::onEvents(const PeerEvents& message) {
  const auto& events = message.batch.events;
  if (message.hole) {
    for (auto& [channel, recovery] : running_)
      recovery.meanwhile.push_back(channel::Entry::make(Loss{"", *message.hole}));
  }
  for (std::size_t i = 0; i < events.size() && !running_.empty(); ++i) {
    keep(events[i].channel, events[i]);
    forEachName(events[i].more_channels, [&](std::string_view channel) { keep(channel, events[i]); });
  }
  if (std::ranges::find(events, EventKind::Hole, &EventView::kind) != events.end()) {
    for (auto& [channel, recovery] : running_) recovery.is_outdated = true;
    // A restore can roll back every run at once.
    for (const auto& channel : journal_.runs().takeSkipped()) addInBackground(channel);
  }
  if (std::ranges::none_of(events, &EventView::hasMark)) return;
  for (const auto& channel : journal_.runs().takeSkipped()) add(channel, nullptr);
}

void RunRecovery::keep(std::string_view channel, const EventView& event) {
  const auto running = running_.find(channel);
  const auto position = journal_.names().positionOf(event.id);
  if (running == running_.end() || !position) return;
  Recovery& recovery = running->second;
  const auto newest = recovery.meanwhile.empty() ? 0 : recovery.meanwhile.back()->position();
  if (*position <= std::max(recovery.until, newest)) return;
  recovery.meanwhile_bytes += recovery.meanwhile.emplace_back(channel::Entry::make(event, position))->footprint();
  if (recovery.meanwhile_bytes <= kMaxBufferedBytes) return;
  recovery.meanwhile.clear();
  recovery.meanwhile_bytes = 0;
  recovery.until = *position;
}

void RunRecovery::readAfter(const std::string& channel, std::uint64_t after) {
  const auto read = [this, channel, after](const LogPages::Page& page) {
    if (running_.at(channel).is_outdated) return startOver(channel);
    // If the log has evicted events that this recovery has not read yet, start again from an empty state. The state
    // built so far expects the evicted marks next, and would reject those that follow them.
    auto& run_state = running_.at(channel).found.run_state;
    if (page.lost > after && !run_state.run.edited) run_state = {};
    onPage(channel, page);
  };
  const Recovery& recovery = running_.at(channel);
  pages_.readForRecovery({{channel}, after, recovery.until, recovery.reader}, read);
}

void RunRecovery::startOver(const std::string& channel) {
  Recovery& recovery = running_.at(channel);
  recovery.found = {};
  recovery.until = journal_.head();
  recovery.is_outdated = false;
  recovery.meanwhile.clear();
  recovery.meanwhile_bytes = 0;
  readAfter(channel, journal_.names().base());
}

void RunRecovery::onPage(const std::string& channel, const LogPages::Page& page) {
  if (page.failed) return finish(channel, false);
  Recovery& recovery = running_.at(channel);
  auto& found = recovery.found;
  found.lost = std::max(found.lost, page.lost);
  for (const auto& entry : page.entries) recovery.add(entry);
  // Stop reading early if the channel has only ordinary events, because no run can begin in such a channel. The
  // exception is a Begin that raced with those events, so keep reading if the journal has skipped marks here.
  const bool ordinary = found.plain && !recovery.has_marks && !journal_.runs().isSkipped(channel);
  if (page.upto < recovery.until && !ordinary) return readAfter(channel, page.upto);
  for (const auto& entry : recovery.meanwhile) recovery.add(entry);
  journal_.runs().recover(channel, std::move(found), base::microseconds(control_.now()));
  finish(channel, true);
}

void RunRecovery::finish(const std::string& channel, bool known) {
  const auto recovery = running_.extract(channel);
  if (!known && journal_.runs().isSkipped(channel)) {
    failed_.insert(channel);
    if (!retry_.active()) {
      retry_ = control_.after(kRecoveryRetryDelay, [this] {
        for (const auto& each : std::exchange(failed_, {})) {
          if (journal_.runs().isSkipped(each)) add(each, nullptr);
        }
        retry_.cancel();
      });
    }
  }
  for (const auto& done : recovery.mapped().waiting) done(known);
  if (const auto& lane = recovery.mapped().lane) queue_.release(*lane);
}

void RunRecovery::whenValidated(LogPages::Page page, std::function<void(LogPages::Page)> done) {
  const auto is_skipped = [this](const channel::EntryRef& entry) {
    return entry->step() != channel::Step::None && journal_.runs().isSkipped(entry->channel());
  };
  const bool none_skipped = running_.empty() && failed_.empty() && background_.empty();
  const auto skipped = none_skipped ? page.entries.end() : std::ranges::find_if(page.entries, is_skipped);
  if (skipped == page.entries.end()) return done(std::move(page));
  const std::string channel((*skipped)->channel());
  add(channel, [this, page = std::move(page), done = std::move(done)](bool known) {
    if (!known) return done({.failed = true});
    whenValidated(page, done);
  });
}

}  // namespace sse::replica
