#include "presence/first_lists.h"

#include <utility>

#include "sse/messages.h"

namespace sse::presence {

FirstLists::FirstLists(Bus& bus, Loop& control, std::function<void()> changed)
    : control_(control), changed_(std::move(changed)) {
  subscriptions_.push_back(bus.subscribe<LinkChanged>([this](const LinkChanged& link) {
    // An empty key denotes an outbound link, over which the peer reads from this node. No list arrives on it.
    const bool inbound = !link.key.empty() && link.tag != Tag{};
    if (inbound && link.state == LinkChanged::State::Connected && !arrived_.contains(link.tag))
      awaited_.insert(link.tag);
  }));
  subscriptions_.push_back(bus.subscribe<PeerPresence>([this](const PeerPresence& message) {
    if (!message.change.whole) return;
    arrived_.insert(message.node);
    if (awaited_.erase(message.node) > 0) changed_();
  }));
}

bool FirstLists::delaysStart() {
  if (awaited_.empty() || timed_out_) return false;
  if (!timeout_.active()) {
    timeout_ = control_.after(kTimeout, [this] {
      timed_out_ = true;
      changed_();
    });
  }
  return true;
}

}  // namespace sse::presence
