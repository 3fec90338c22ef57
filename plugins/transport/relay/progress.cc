#include "transport/relay/progress.h"

#include <algorithm>
#include <chrono>

namespace sse::relay {
namespace {

constexpr Duration kLagEvery{2'000};

/// Returns the element-wise minimum of two version vectors, which must be sorted by epoch.
std::vector<Identity> common(const std::vector<Identity>& one, const std::vector<Identity>& other) {
  std::vector<Identity> both;
  for (auto id : one) {
    const auto found = std::ranges::lower_bound(other, id.origin, {}, &Identity::origin);
    if (found == other.end() || found->origin != id.origin) continue;
    id.number = std::min(id.number, found->number);
    both.push_back(id);
  }
  return both;
}

}  // namespace

void Progress::feeding(const Outbound& link) {
  absentees_.back(link.peer());
  noteReading(link.peer().tag);
  tellHeld();
}

void Progress::lost(const Outbound& link) {
  const auto& peer = link.peer();
  if (link.left()) {
    left(peer.tag);
  } else if (!links_.feeds(peer.tag)) {
    bool known = false;
    for (const auto& [key, member] : links_.members) {
      if (member->peer().tag != peer.tag) continue;
      member->reading.taken = link.acknowledged();
      known = true;
    }
    if (!known) absentees_.keep(peer, link.acknowledged(), hub_.host.loop().now());
  }
  noteReading(peer.tag);
}

void Progress::removed(const Member& member) {
  if (const auto taken = member.taken()) absentees_.keep(member.peer(), *taken, hub_.host.loop().now());
}

void Progress::left(const Tag& tag) {
  if (tag == Tag{}) return;
  absentees_.left(tag);
  for (const auto& [key, member] : links_.members) {
    if (member->peer().tag == tag) member->reading.left = true;
  }
}

void Progress::noteReading(const Tag& peer) {
  for (const auto& [key, member] : links_.members) {
    if (member->peer().tag == peer) member->reading.set(links_.feeds(peer), hub_.host.loop().now());
  }
  tellMissing();
}

bool Progress::misses() const {
  const auto missing = [](const auto& entry) { return entry.second->taken().has_value(); };
  return absentees_.any() || std::ranges::any_of(links_.members, missing);
}

void Progress::tellMissing() {
  if (!hub_.host.bus().wanted(PeersMissing::kTopic)) return;
  const bool any = misses();
  if (std::exchange(missing_, any) != any) hub_.host.bus().publish(PeersMissing{any});
}

void Progress::sendPresence(const PresenceChanged& message) {
  presence_sent_ = message.ticket;
  for (const auto& link : links_.outbound) {
    if (!message.only || link->peer().tag == *message.only) link->tell(message.ticket, message.change);
  }
  tellPresenceHeld();
}

void Progress::tellPresenceHeld() {
  auto held = presence_sent_;
  for (const auto& link : links_.outbound) held = std::min(held, link->knownPresence().value_or(held));
  if (held > presence_held_) hub_.host.bus().publish(PresenceHeld{presence_held_ = held});
}

/// Whether at least one peer has this node's events up to `position`. Peers that return later can copy them from it.
bool Progress::keptElsewhere(std::uint64_t position) const {
  const auto has = [position](const auto& link) { return link->feeding() && link->acknowledged() >= position; };
  return std::ranges::any_of(links_.outbound, has);
}

/// Reports whether this node is cut off from all peers. A former reader counts as missing even after discovery has
/// dropped it, because it may still be running on the other side of a network partition.
void Progress::reportReach() {
  if (!hub_.host.bus().wanted(ReachChanged::kTopic)) return;
  const auto may_live = [](const auto& entry) {
    const Member& member = *entry.second;
    return member.state() != Member::State::Self && member.kind() != Member::Kind::Original && !member.reading.left;
  };
  const bool was_cut_off = cut_off_at_.has_value();
  if (!keptElsewhere(0)) {
    lost_reader_ = lost_reader_ || misses();
    const bool has_peers = lost_reader_ || std::ranges::any_of(links_.members, may_live);
    cut_off_at_ = has_peers ? std::optional(hub_.host.journal().head()) : std::nullopt;
  } else if (cut_off_at_ && keptElsewhere(*cut_off_at_)) {
    cut_off_at_.reset();
    lost_reader_ = false;
  }
  if (cut_off_at_.has_value() != was_cut_off) hub_.host.bus().publish(ReachChanged{!was_cut_off});
}

/// While no peer reads, a crash would lose new events. A peer whose links have just broken then gets time to reconnect.
bool Progress::isAwaited(const Member& member, Clock::time_point now) const {
  if (member.awaited(now)) return true;
  return member.taken() && now - member.reading.stopped < PeerHealth::kTimeout && !keptElsewhere(0);
}

void Progress::tellAcknowledged() {
  reportReach();
  if (!hub_.host.bus().wanted(PeersAcknowledged::kTopic)) return;
  auto least = hub_.host.journal().head();
  const bool for_absent = hub_.draining() && !keptElsewhere(least);
  const auto now = hub_.host.loop().now();
  for (const auto& link : links_.outbound) {
    if (link->feeding()) least = std::min(least, link->acknowledged());
    if (link->isJoining(now)) least = 0;
  }
  for (const auto& [key, member] : links_.members) {
    if (isAwaited(*member, now)) least = 0;
    if (for_absent) least = std::min(least, member->taken().value_or(least));
    // Publishers never wait for an original node, but a leaving node waits for the events that are being posted to one.
    const bool leaving = hub_.state == NodeStateChanged::State::Leaving;
    if (leaving && member->poster() != nullptr) least = std::min(least, member->poster()->reached());
  }
  if (for_absent) least = absentees_.least(least);
  if (!acknowledged_ || least > *acknowledged_ || (least < *acknowledged_ && hub_.draining())) {
    acknowledged_ = least;
    hub_.host.bus().publish(PeersAcknowledged{least});
  }
  reportHealthyPeers(*acknowledged_, now);
}

/// `confirmed` is the position that was last reported for all peers.
void Progress::reportHealthyPeers(std::uint64_t confirmed, Clock::time_point now) {
  if (!hub_.host.bus().wanted(HealthyPeersAcknowledged::kTopic)) return;
  for (const auto& link : links_.outbound) {
    if (link->feeding()) health_.note(link->peer().tag, link->acknowledged());
    if (link->isJoining(now)) health_.note(link->peer().tag, 0);
  }
  for (const auto& [key, member] : links_.members) {
    if (isAwaited(*member, now)) health_.note(member->peer().tag, 0);
  }
  const auto report = health_.update(confirmed, newest_, now);
  if (report.deadline && !health_timer_.active()) {
    health_timer_ = hub_.host.loop().after(std::chrono::ceil<Duration>(*report.deadline - now), [this] {
      health_timer_.cancel();
      tellAcknowledged();
    });
  }
  if (healthy_acknowledged_ && report.position <= std::max(confirmed, *healthy_acknowledged_)) return;
  healthy_acknowledged_ = report.position;
  hub_.host.bus().publish(HealthyPeersAcknowledged{report.position});
}

/// A peer's checkpoints arrive only on an inbound link. If a peer reads from this node but has no such link, this node
/// cannot know which events the peer holds, so the report is empty.
void Progress::tellHeld() {
  if (!hub_.host.bus().wanted(PeersHold::kTopic)) return;
  auto held = hub_.host.journal().checkpoint().highest;
  std::ranges::sort(held);
  std::vector<Tag> heard;
  for (const auto* member : links_.up()) {
    held = common(held, member->inbound()->held());
    heard.push_back(member->peer().tag);
  }
  const bool silent = std::ranges::any_of(links_.outbound, [&](const auto& link) {
    return link->feeding() && std::ranges::find(heard, link->peer().tag) == heard.end();
  });
  if (silent) held.clear();
  if (held == held_) return;
  held_ = held;
  hub_.host.bus().publish(PeersHold{std::move(held)});
}

/// Reports to the journal how far the peers have read, so that it keeps their unread events. Once a disconnected peer
/// is no longer expected to reconnect soon (see Member::awaited), it receives only the remaining history when it
/// returns.
void Progress::tellFed() {
  const auto now = hub_.host.loop().now();
  auto least = hub_.host.journal().head();
  auto everywhere = absentees_.leastEver(least);
  for (const auto& link : links_.outbound) {
    if (!link->feeding()) continue;
    least = std::min(least, link->cursor());
    everywhere = std::min(everywhere, link->acknowledged());
  }
  for (const auto& [key, member] : links_.members) {
    const auto taken = member->taken();
    if (!taken) continue;
    // Position 0 indicates a new process, which copies the available history in its initial sync.
    if (*taken != 0 && member->awaited(now)) least = std::min(least, *taken);
    everywhere = std::min(everywhere, *taken);
  }
  if (std::pair(least, everywhere) == fed_) return;
  fed_ = {least, everywhere};
  hub_.host.journal().fed(least, everywhere);
}

/// Reports the lag periodically, and also as soon as a new link has caught up, because its first report counted the
/// whole history as lag.
void Progress::tellLag(Clock::time_point now) {
  const bool due = now - lag_reported_ >= kLagEvery;
  if (due) lag_reported_ = now;
  std::uint64_t lag = 0;
  std::size_t queued = 0;
  for (const auto& link : links_.outbound) {
    lag = std::max(lag, link->lag());
    queued += link->link().pending();
    if (link->feeding() && (link->hasCaughtUp() || due)) hub_.host.bus().publish(link->report());
  }
  std::uint64_t original_lag = 0;
  for (const auto& [key, member] : links_.members) {
    if (member->poster() != nullptr) original_lag = std::max(original_lag, member->poster()->lag());
    if (due) member->reportLag();
  }
  hub_.counters.queued.set(static_cast<std::int64_t>(queued));
  hub_.counters.lag.set(static_cast<std::int64_t>(lag));
  hub_.counters.original_lag.set(static_cast<std::int64_t>(original_lag));
}

void Progress::tick(Clock::time_point now) {
  // Absent peers do not expire while no peer is reading, because the unread events would be lost with this node.
  const bool read = std::ranges::any_of(links_.outbound, [](const auto& link) { return link->feeding(); });
  if (read && !hub_.draining()) absentees_.expire(now);
  tellAcknowledged();
  tellFed();
  tellHeld();
  tellMissing();
  tellLag(now);
}

}  // namespace sse::relay
