#include "sse/conformance/log_node.h"

#include <utility>

namespace sse::conformance {
LogNode::LogNode(Check& check, const Subject& subject, const std::string& name) : instance_(check, subject, name) {
  auto& bus = instance_.host().bus();
  subscriptions_.push_back(bus.subscribe<LogChanged>([this](const LogChanged& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<EventsTaken>([this](const EventsTaken& message) {
    for (const auto& outcome : message.outcomes) outcomes_.emplace(outcome.ticket, outcome);
  }));
  subscriptions_.push_back(bus.subscribe<PeerEvents>([this](const PeerEvents& message) {
    for (const auto& event : message.batch.events) events_.push_back(Entry::of(event));
  }));
  older_ = bus.record<OlderEventsRead>();
}

void LogNode::take(const LogChanged& message) {
  log_ = message.log;
  current_ = message.state == LogChanged::State::Current;
}

bool LogNode::run() {
  if (!instance_.run()) return false;
  return instance_.check().expect(instance_.runUntil([this] { return current_; }), "a LogChanged with state Current",
                                  "none in 10 s", "publish it after delivering the newest events");
}

std::vector<LogNode::Outcome> LogNode::offer(const std::vector<Entry>& entries) {
  const auto kept = std::make_shared<const std::vector<Entry>>(entries);
  const auto first = last_ticket_ + 1;
  last_ticket_ += kept->size();
  EventsOffered message{first, {{}, kept}};
  for (const auto& entry : *kept) message.batch.events.push_back(entry.view());
  instance_.host().bus().publish(std::move(message));
  (void)instance_.runUntil([this] { return outcomes_.size() >= last_ticket_; });
  std::vector<Outcome> outcomes;
  for (auto ticket = first; ticket <= last_ticket_; ++ticket) {
    if (const auto found = outcomes_.find(ticket); found != outcomes_.end()) outcomes.push_back(found->second);
  }
  return outcomes;
}

std::vector<LogNode::Entry> LogNode::carried(std::vector<Entry> entries) {
  const auto promised = instance_.as<Transport>().guarantees();
  std::erase_if(entries,
                [&](const Entry& entry) { return !promised.carries(entry.kind, !entry.more_channels.empty()); });
  return entries;
}

bool LogNode::reach(std::uint64_t number) {
  return instance_.runUntil([this, number] { return !events_.empty() && events_.back().id.number >= number; });
}

const OlderEventsRead* LogNode::ask(OlderEventsWanted wanted) {
  older_->clear();
  wanted.ticket = ++last_ticket_;
  outcomes_[wanted.ticket];  // no outcome comes for this ticket
  instance_.host().bus().publish(std::move(wanted));
  const bool read = instance_.runUntil([this] { return !older_->empty(); });
  return read && !older_->front().failed ? &older_->front() : nullptr;
}

std::vector<LogNode::Entry> LogNode::older(const std::string& channel, std::uint64_t after, std::uint64_t until) {
  std::vector<Entry> entries;
  while (after < until) {
    const auto* const page = ask({.channels = {channel}, .after = after, .until = until});
    if (page == nullptr || page->upto <= after) break;
    for (const auto& event : page->batch.events) entries.push_back(Entry::of(event));
    after = page->upto;
  }
  return entries;
}

std::optional<std::uint64_t> LogNode::beforeNewest(const std::string& channel, std::uint64_t until) {
  const auto* const answer = ask({.channels = {channel}, .until = until, .last = 1});
  return answer == nullptr ? std::nullopt : std::optional(answer->upto);
}

}  // namespace sse::conformance
