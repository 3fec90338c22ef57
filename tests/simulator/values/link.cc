#include "simulator/values/link.h"

#include <algorithm>
#include <utility>

namespace sse::simulator::values {
namespace {

Error disconnected() { return {Code::Unavailable, "the connection has ended"}; }

/// Removes and returns an item, which is usually the first.
template <typename Item>
Item popAny(std::deque<Item>& items, Rng& rng) {
  const auto chosen = items.begin() + static_cast<std::ptrdiff_t>(rng.chance(80) ? 0 : rng.below(items.size()));
  auto item = std::move(*chosen);
  items.erase(chosen);
  return item;
}

}  // namespace

Link::Link(Node& node, Storage& storage, Rng& rng) : node_(node), storage_(storage), rng_(rng) {
  auto& bus = node.bus;
  subscriptions_.push_back(bus.subscribe<EventsOffered>(std::bind_front(&Link::onAppend, this)));
  subscriptions_.push_back(bus.subscribe<OlderEventsWanted>(std::bind_front(&Link::onPage, this)));
  subscriptions_.push_back(bus.subscribe<CopyWanted>([this](const CopyWanted& message) {
    onCopy(message.ticket, [this, message] { return storage_.read(message); });
  }));
  subscriptions_.push_back(bus.subscribe<CopyOffered>([this](const CopyOffered& message) {
    onCopy(message.ticket, [this, message, epoch = current_epoch_]() -> CopyAnswered {
      if (epoch != storage_.epoch()) return {message.ticket, Error{Code::Conflict, "there is another log"}};
      rng_.trace("node ", text(node_.journal.tag()), " saves");
      return storage_.save(message);
    });
  }));
}

template <typename Message>
Link::Action Link::delivery(Message message) {
  return [this, message = std::move(message)] { node_.bus.publish(message); };
}

void Link::onAppend(const EventsOffered& message) {
  auto ticket = message.first;
  for (const auto& event : message.batch.events) {
    const auto fail = delivery(EventsTaken{{{.ticket = ticket, .problem = disconnected()}}});
    const auto execute = [this, ticket, fail, entry = channel::Entry::make(event)] {
      return isConnected() ? delivery(EventsTaken{{{.ticket = ticket, .id = storage_.append(entry)}}}) : fail;
    };
    add(run_ != 0, {execute, fail});
    ++ticket;
  }
}

void Link::onPage(const OlderEventsWanted& message) {
  const auto fail = delivery(OlderEventsRead{.ticket = message.ticket, .failed = true});
  const auto execute = [this, message, fail, epoch = epoch_] {
    // An empty log cannot name its newest event. A real connection reports the evicted events at about the same time.
    if (message.last > 0 && storage_.eventsAfter(0, 1).empty() && reached_ < storage_.data().trimmed) return fail;
    return epoch == storage_.epoch() ? delivery(storage_.read(message)) : fail;
  };
  add(run_ != 0, {execute, fail});
}

void Link::onCopy(std::uint64_t ticket, std::function<CopyAnswered()> execute) {
  add(current_epoch_ != Tag(), {[this, execute = std::move(execute)] { return delivery(execute()); },
                                delivery(CopyAnswered{ticket, disconnected()})});
}

void Link::add(bool is_open, Request request) {
  if (!is_open) return request.fail();
  requests_.push_back(std::move(request));
}

bool Link::step(std::size_t failure_percent) {
  if (is_stalled) return false;
  bool moved = true;
  if (run_ != 0 && (run_ != storage_.run() || node_.cut)) {
    disconnect();
  } else if (node_.cut) {
    moved = false;
  } else if (run_ == 0) {
    connect();
  } else {
    const bool fails = rng_.chance(failure_percent);
    const auto first = rng_.below(3);
    moved = (first == 0 && feed()) || (first == 1 && respond(fails)) || execute(fails) || respond(fails) || feed();
  }
  node_.loop.run();
  return moved;
}

void Link::disconnect() {
  run_ = 0;
  current_epoch_ = {};
  for (const auto& request : std::exchange(requests_, {})) request.fail();
  for (const auto& response : std::exchange(responses_, {})) response.fail();
}

void Link::connect() {
  run_ = storage_.run();
  storage_.noteSeen({epoch_, newest_});
  node_.bus.publish(storage_.skipped());
  if (epoch_ == storage_.epoch()) return;
  const auto oldest = storage_.beforeNewest(rng_.chance(50) ? 1000 : 1 + rng_.below(10));
  reached_ = std::max(std::min(reached_, storage_.since()), oldest);
  newest_ = 0;
  epoch_ = storage_.epoch();
  rng_.trace("node ", text(node_.journal.tag()), " reads the log after ", reached_);
  node_.bus.publish(LogChanged{LogChanged::State::Entered, epoch_, reached_});
}

bool Link::feed() {
  if (epoch_ != storage_.epoch()) {
    connect();
    return true;
  }
  PeerEvents message;
  if (storage_.data().trimmed > reached_) {
    reached_ = storage_.data().trimmed;
    message.hole = Identity{epoch_, reached_};
    rng_.trace("node ", text(node_.journal.tag()), " has missed events up to ", reached_);
  }
  message.batch.events = storage_.eventsAfter(reached_, 1 + rng_.below(4));
  if (!message.batch.events.empty()) reached_ = newest_ = message.batch.events.back().id.number;
  if (message.hole || !message.batch.events.empty()) {
    node_.bus.publish(std::move(message));
    return true;
  }
  if (std::exchange(current_epoch_, epoch_) == epoch_) return false;
  node_.bus.publish(LogChanged{LogChanged::State::Current, epoch_, reached_});
  return true;
}

bool Link::execute(bool fails) {
  if (requests_.empty()) return false;
  const auto request = popAny(requests_, rng_);
  responses_.push_back({fails ? request.fail : request.execute(), request.fail});
  return true;
}

bool Link::respond(bool fails) {
  if (responses_.empty()) return false;
  const auto response = popAny(responses_, rng_);
  if (!fails) {
    response.deliver();
  } else if (rng_.chance(70)) {
    response.fail();
  }
  return true;
}

}  // namespace sse::simulator::values
