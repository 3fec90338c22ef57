#include "event_log.h"

#include <algorithm>
#include <random>
#include <string_view>
#include <utility>
#include <vector>

namespace memory {
namespace {

constexpr std::size_t kPageBytes = 1 << 20;

/// The first 16 bytes of `idempotency` identify the publish, and the others its content.
std::string keyOf(std::string_view idempotency) { return std::string(idempotency.substr(0, 16)); }

}  // namespace

std::size_t EventLog::Event::size() const {
  return sizeof(Event) + channel.size() + client.size() + publisher_id.size() + idempotency.size() + body.size();
}

bool EventLog::Event::matches(const sse::OlderEventsWanted& request) const {
  const auto is_requested = [this](const std::string& name) { return name == channel || name == sse::kEveryChannel; };
  return !deleted && (kind == sse::EventKind::Broadcast || std::ranges::any_of(request.channels, is_requested));
}

EventLog::EventLog(std::size_t max_bytes) : max_bytes_(max_bytes) {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuv";
  std::random_device random;
  for (auto& digit : epoch_) digit = kDigits[random() % kDigits.size()];
}

sse::EventsTaken EventLog::append(const sse::EventsOffered& offered, sse::EventBatch& stored) {
  sse::EventsTaken taken;
  Events added;
  for (const auto& view : offered.batch.events) {
    sse::EventsTaken::Outcome outcome;
    if (const auto first = by_key_.find(keyOf(view.idempotency)); first != by_key_.end()) {
      outcome = outcomeOfDuplicate(*first->second, view);
    } else {
      outcome.id = {epoch_, evicted_ + events_.size() + 1};
      added.push_back(std::make_shared<Event>(Event{view.kind, outcome.id.number, std::string(view.channel),
                                                    std::string(view.client), std::string(view.publisher_id),
                                                    std::string(view.idempotency), std::string(view.body)}));
      store(added.back());
    }
    outcome.ticket = offered.first + taken.outcomes.size();
    taken.outcomes.push_back(std::move(outcome));
  }
  stored = batchOf(std::move(added));
  return taken;
}

sse::EventsTaken::Outcome EventLog::outcomeOfDuplicate(const Event& first, const sse::EventView& retry) const {
  if (first.idempotency == retry.idempotency) return {.id = {epoch_, first.number}, .repeated = true};
  return {.problem = {sse::Code::Conflict, "the idempotency key was already used for different content"}};
}

void EventLog::store(const std::shared_ptr<Event>& event) {
  if (event->kind == sse::EventKind::DeleteChannel) {
    for (const auto& earlier : events_) earlier->deleted = earlier->deleted || earlier->channel == event->channel;
  }
  if (!event->idempotency.empty()) by_key_[keyOf(event->idempotency)] = event;
  events_.push_back(event);
  bytes_ += event->size();
  while (bytes_ > max_bytes_ && events_.size() > 1) {
    bytes_ -= events_.front()->size();
    by_key_.erase(keyOf(events_.front()->idempotency));
    events_.pop_front();
    ++evicted_;
  }
}

sse::OlderEventsRead EventLog::read(const sse::OlderEventsWanted& request) const {
  // The node sends a gap to each client that needed an event up to `lost`.
  sse::OlderEventsRead page{.ticket = request.ticket, .upto = request.until, .lost = evicted_};
  if (request.last > 0) {
    page.upto = numberBeforeLast(request);
    return page;
  }
  Events found;
  std::size_t bytes = 0;
  const auto until = std::min<std::uint64_t>(request.until, evicted_ + events_.size());
  for (auto number = std::max(request.after, evicted_); number < until; ++number) {
    if (bytes >= kPageBytes) {
      page.upto = number;
      break;
    }
    const auto& event = events_[number - evicted_];
    bytes += event->size();
    if (event->matches(request)) found.push_back(event);
  }
  page.batch = batchOf(std::move(found));
  return page;
}

std::uint64_t EventLog::numberBeforeLast(const sse::OlderEventsWanted& request) const {
  const std::uint64_t newest = evicted_ + events_.size();
  // With this request the node looks for the end of the log, so events of every kind count.
  const bool finds_end =
      request.until > newest && request.last == 1 && request.channels == std::vector{std::string(sse::kEveryChannel)};
  auto missing = request.last;
  for (auto number = std::min(request.until, newest); number > std::max(request.after, evicted_); --number) {
    const auto& event = *events_[number - evicted_ - 1];
    const bool counts = finds_end || (event.matches(request) && event.client.empty() && !event.body.empty());
    if (counts && --missing == 0) return number - 1;
  }
  return 0;
}

sse::EventBatch EventLog::batchOf(Events events) const {
  sse::EventBatch batch;
  for (const auto& event : events) {
    batch.events.push_back({.kind = event->kind,
                            .id = {epoch_, event->number},
                            .channel = event->channel,
                            .client = event->client,
                            .publisher_id = event->publisher_id,
                            .idempotency = event->idempotency,
                            .body = event->body});
  }
  // The views stay valid for as long as the batch exists, even if their events are evicted.
  batch.storage = std::make_shared<const Events>(std::move(events));
  return batch;
}

}  // namespace memory
