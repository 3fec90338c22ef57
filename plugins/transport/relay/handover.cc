#include "transport/relay/handover.h"

#include <algorithm>
#include <utility>

namespace sse::relay {

void Handover::update() {
  had_peer_ = had_peer_ || std::ranges::any_of(links_.outbound, [](const auto& link) { return link->feeding(); });
  if (!hub_.draining()) return;
  bool is_copying = false;
  bool has_same_groups = false;
  std::uint64_t steps = 0;
  for (const Outbound* link : successors()) {
    const ValueFeed& feed = *link->valueFeed();
    has_same_groups = has_same_groups || !feed.hasOtherGroups();
    complete_ = complete_ || (feed.isHandedOver() && !feed.hasOtherGroups());
    if (feed.isHandedOver()) continue;
    is_copying = true;
    steps += link->steps();
  }
  ValueHandoverChanged state;
  if (hasValuesToHandOver()) {
    state.needs_port = !has_same_groups && isPeerAbsent();
    state.pending = is_copying || state.needs_port;
  }
  const bool has_advanced = std::exchange(published_steps_, steps) < steps && state.pending;
  if (std::exchange(published_, state) != state || has_advanced) hub_.host.bus().publish(state);
}

void Handover::logOutcome() const {
  // Log nothing for a node that never had a peer, because its values are not expected to outlive it.
  if (!hub_.draining() || !hasValuesToHandOver() || (!had_peer_ && !isPeerAbsent())) return;
  const Outbound* partial = nullptr;
  for (const Outbound* link : successors()) {
    const ValueFeed& feed = *link->valueFeed();
    if (!feed.isHandedOver() && !feed.isPeerCurrent()) continue;
    if (!feed.hasOtherGroups()) return;
    partial = link;
  }
  if (partial != nullptr) {
    return hub_.host.log().write(Level::Warning, "values-other-groups",
                                 "only peers with other latest groups have copied this node's current values; values "
                                 "outside their groups are lost",
                                 {{"peer", partial->peer().name}});
  }
  hub_.host.log().write(Level::Error, "values-left-behind",
                        "stopping with current values that no remaining peer is known to have; publish them again, "
                        "and stop a node only while another one shows it as connected");
}

std::vector<const Outbound*> Handover::successors() const {
  std::vector<const Outbound*> found;
  for (const auto& link : links_.outbound) {
    const bool is_peer = link->up() && link->peer().tag != hub_.host.node().tag;
    if (is_peer && link->valueFeed() != nullptr && !link->isPeerStopping()) found.push_back(link.get());
  }
  return found;
}

bool Handover::hasValuesToHandOver() const {
  const auto* values = hub_.host.journal().values();
  return !complete_ && values != nullptr && !values->read({}).batch.events.empty();
}

/// True if a peer that may keep values is known, but has no connection to this node.
bool Handover::isPeerAbsent() const {
  const auto is_absent = [this](const auto& entry) {
    const Member& member = *entry.second;
    const Hello& peer = member.peer();
    if (peer.tag == hub_.host.node().tag || member.kind() == Member::Kind::Original) return false;
    if (member.inbound() != nullptr && !peer.values) return false;
    return std::ranges::none_of(links_.outbound,
                                [&peer](const auto& link) { return link->up() && link->peer().tag == peer.tag; });
  };
  return progress_.hasAbsentees() || std::ranges::any_of(links_.members, is_absent);
}

}  // namespace sse::relay
