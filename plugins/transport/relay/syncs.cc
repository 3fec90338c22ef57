#include "transport/relay/syncs.h"

#include <algorithm>
#include <utility>

#include "transport/relay/value_syncs.h"

namespace sse::relay {

/// This function can be reentered, because a failure to write a Want closes its link.
void Syncs::look() {
  again_ = true;
  if (hub_.stopping || std::exchange(looking_, true)) return;
  while (std::exchange(again_, false)) lookOnce();
  looking_ = false;
}

void Syncs::lookOnce() {
  const auto up = links_.up();
  if (!up.empty()) updateHave();
  brought_.clear();
  bool from_source = false;
  for (auto* member : up) {
    auto& link = *member->inbound();
    if (lively(link)) brought_.push_back(link.peer().tag);
    from_source = from_source || (link.peer().tag == source_ && link.asking());
  }
  hub_.first_sync = hub_.first_sync && from_source;
  for (auto* member : up) {
    auto* link = member->inbound();
    if (link != nullptr && !hub_.first_sync && !link->caught() && !link->asking()) begin(*link);
  }
  if (!hub_.first_sync && !hub_.draining()) askForRest(links_.up());

  const bool awaits_values = askForValues(hub_, links_) && hub_.starting();
  bool running = awaits_values;
  for (auto* member : links_.up()) {
    const auto& link = *member->inbound();
    const bool behind = link.peer().head > highestOf(have_, link.peer().tag);
    running = running || link.asking() == Scope::All || (link.asking() && behind);
  }
  if (std::exchange(running_, running) != running) hub_.host.bus().publish(SyncChanged{running});
  if (awaits_values) return;
  for (auto* member : links_.up()) {
    const auto& link = *member->inbound();
    if (link.caught() && !link.asking() && !(link.takesMoreWants() && lacks(link))) member->markSynced();
  }
}

void Syncs::caught(Scope scope, const std::vector<Identity>& reached) {
  for (const auto& id : reached) {
    if (reached_.size() == kMaxEpochs) reached_.erase(reached_.begin());
    auto& number = reached_[id.origin];
    number = std::max(number, id.number);
    copied_ = copied_ || (scope == Scope::All && hub_.first_sync && id.number > 0);
  }
}

/// Merges `reached_` into the journal's version vector, because received events may still be queued on the bus.
void Syncs::updateHave() {
  have_ = hub_.host.journal().versions();
  std::erase_if(reached_,
                [this](const auto& each) { return knows(each.first) && highestOf(have_, each.first) >= each.second; });
  if (reached_.empty()) return;
  std::erase_if(have_, [this](const Identity& id) { return reached_.contains(id.origin); });
  for (const auto& [epoch, number] : reached_) have_.push_back({epoch, number});
  std::ranges::sort(have_);
}

bool Syncs::knows(const Tag& epoch) const { return std::ranges::binary_search(have_, epoch, {}, &Identity::origin); }

bool Syncs::lively(Inbound& link) const { return hub_.host.loop().now() - link.link().heard() < kStalledAfter; }

/// Whether to copy the whole history from this peer. A node that has already started serving alone still copies the
/// history from the first older peer that it meets.
bool Syncs::isSource(const Inbound& link) const {
  if (copied_ || link.peer().starting) return false;
  return hub_.starting() || (!knows(link.peer().tag) && link.olderBy().value_or(Duration(1)) > Duration::zero());
}

void Syncs::begin(Inbound& link) {
  if (isSource(link)) {
    hub_.first_sync = true;
    source_ = link.peer().tag;
    return link.want({Scope::All, have_, {hub_.host.node().tag}});
  }
  if (recopies_.take(link.peer().tag)) return link.want(restOf(link));
  link.want({Scope::Own, {{link.peer().tag, highestOf(have_, link.peer().tag)}}});
}

/// Whether this node may have forgotten `epoch`, because it remembers at most kMaxEpochs. Requesting such an epoch
/// would report its old losses as new ones. An epoch that the peer learned of after the link was established cannot
/// have been forgotten.
bool Syncs::isForgotten(const Inbound& link, const Tag& epoch) const {
  if (have_.size() < kCrowded || knows(epoch) || epoch == link.peer().tag) return false;
  return !link.caught() || highestOf(link.heldFirst(), epoch) > 0;
}

bool Syncs::lacks(const Inbound& link) const {
  return std::ranges::any_of(link.held(), [&](const Identity& id) {
    if (id.number <= highestOf(have_, id.origin) || isForgotten(link, id.origin)) return false;
    const bool comes = id.origin == link.peer().tag || std::ranges::find(brought_, id.origin) != brought_.end();
    return !comes && id.origin != hub_.host.node().tag;
  });
}

Want Syncs::restOf(const Inbound& link) const {
  Want want{Scope::All, have_, brought_};
  std::erase(want.except, link.peer().tag);
  want.except.push_back(hub_.host.node().tag);
  for (const auto& id : link.held()) {
    if (isForgotten(link, id.origin) && want.except.size() < 2 * kMaxEpochs) want.except.push_back(id.origin);
  }
  return want;
}

/// Requests missing events from one peer at a time, because several peers may have the same ones.
void Syncs::askForRest(const std::vector<Member*>& up) {
  Inbound* chosen = nullptr;
  for (auto* member : up) {
    auto& link = *member->inbound();
    if (link.asking() == Scope::All && lively(link)) return;
    if (!link.caught() || link.asking() || !lacks(link)) continue;
    if (chosen == nullptr || !chosen->takesMoreWants()) chosen = &link;
  }
  const bool by_recopy = chosen != nullptr && !chosen->takesMoreWants();
  const bool recopy = recopies_.due(by_recopy ? &chosen->peer().tag : nullptr, hub_.host.loop().now());
  if (chosen == nullptr || by_recopy != recopy) return;
  hub_.counters.refills.add();
  if (recopy) return chosen->link().fail("reconnecting to copy missing events of a node that has left");
  chosen->want(restOf(*chosen));
}

}  // namespace sse::relay
