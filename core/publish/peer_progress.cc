#include "publish/peer_progress.h"

#include <utility>

#include "sse/messages.h"

namespace sse::publish {

void PeerProgress::follow(Bus& bus, bool at_once, bool promised) {
  if (promised) {
    // Until the first report, no peer is known to have anything.
    const std::lock_guard lock(mutex_);
    held_.emplace();
  }
  if (at_once) subscribe(bus);
  subscriptions_.push_back(
      bus.subscribe<ReachChanged>([this](const ReachChanged& reach) { is_cut_off_.store(reach.cut_off); }));
  subscriptions_.push_back(bus.subscribe<LinkChanged>([this, &bus, promised](const LinkChanged& link) {
    if (link.state != LinkChanged::State::Connected) return;
    subscribe(bus);
    if (promised) reported_.store(true);
  }));
}

void PeerProgress::subscribe(Bus& bus) {
  if (std::exchange(subscribed_, true)) return;
  subscriptions_.push_back(bus.subscribe<PeersAcknowledged>([this](const PeersAcknowledged& message) {
    acknowledged_.store(message.position);
    reported_.store(true);
    notify();
  }));
  subscriptions_.push_back(bus.subscribe<HealthyPeersAcknowledged>([this](const HealthyPeersAcknowledged& message) {
    healthy_acknowledged_.store(message.position);
    reports_health_.store(true);
    notify();
  }));
  subscriptions_.push_back(bus.subscribe<PeersHold>([this](const PeersHold& message) {
    {
      const std::lock_guard lock(mutex_);
      held_ = message.highest;
    }
    notify();
  }));
}

void PeerProgress::notify() const {
  for (const auto& changed : watchers_) changed();
}

bool PeerProgress::holds(const Identity& event) const {
  const std::lock_guard lock(mutex_);
  return !held_ || highestOf(*held_, event.origin) >= event.number;
}

}  // namespace sse::publish
