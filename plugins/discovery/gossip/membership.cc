#include "discovery/gossip/membership.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "discovery/gossip/message_codec.h"

namespace sse::gossip {
namespace {

Alive aliveOf(const Member& member) {
  return {member.endpoint.address, member.incarnation, member.meta, member.name, member.endpoint.port, member.versions};
}

/// Where the numbers are used up there is nothing above them; wrapping to 0 would silence us for good.
std::uint32_t above(std::uint32_t incarnation) {
  constexpr auto kLast = std::numeric_limits<std::uint32_t>::max();
  return incarnation == kLast ? kLast : incarnation + 1;
}

/// Who of us and a namesake has the lower endpoint: both sides come to the same end.
NameConflict::First lowerOf(const Endpoint& ours, const Endpoint& theirs) {
  const bool they =
      std::pair(plainAddress(theirs.address), theirs.port) < std::pair(plainAddress(ours.address), ours.port);
  return they ? NameConflict::First::Them : NameConflict::First::Us;
}

}  // namespace

Membership::Membership(const EngineSettings& settings, Random& random, Outbox& outbox)
    : settings_(settings),
      outbox_(outbox),
      table_(settings.max_members, random),
      broadcasts_(settings.intervals.retransmit_multiplier) {}

void Membership::announce(Clock::time_point now) {
  Member us{settings_.name, settings_.endpoint, settings_.meta, settings_.versions, 1, NodeState::Alive, now};
  const auto* member = table_.insert(std::move(us));
  broadcasts_.queue(member->name, encode(PacketMessage(aliveOf(*member))));
  outbox_.members_changed = true;
  outbox_.tell(MemberChanged{*member, std::nullopt});
}

/// Others would take a message of the new endpoint alone for that of a namesake, so none is queued.
void Membership::move() {
  auto& us = *table_.find(settings_.name);
  if (!claim_.lost()) {
    for (const auto* member : table_.all()) {
      if (member->active() && !isUs(member->name)) outdated_.insert(plain(member->endpoint));
    }
  }
  earlier_.insert(plain(us.endpoint));
  last_earlier_ = us.incarnation;
  us.endpoint = settings_.endpoint;
  us.incarnation = above(us.incarnation);
  broadcasts_.drop(us.name);
  outbox_.members_changed = true;
}

void Membership::noteOutdated(const std::vector<Row>& rows, const Endpoint& asked) {
  const auto holds = [this](const Row& row) { return isUs(row.name) && isEarlier({row.address, row.port}); };
  if (std::ranges::any_of(rows, holds)) {
    outdated_.insert(plain(asked));
  } else {
    outdated_.erase(plain(asked));
  }
}

bool Membership::usable(const Alive& message) const {
  return isAddress(message.address) && !message.node.empty() && message.node.size() <= kMaxName &&
         message.meta.size() <= kMaxMeta && message.incarnation != 0 && possible(message.versions) &&
         agree(settings_.versions, message.versions);
}

void Membership::alive(const Alive& message, Clock::time_point now) {
  const bool about_us = isUs(message.node);
  if ((about_us && (leaving_ || isEarlier(endpointOf(message)))) || !usable(message)) return;
  auto* member = entryFor(message, now);
  if (member == nullptr) return;
  const bool moved = member->endpoint != endpointOf(message);
  if (moved && member->active()) {
    if (about_us) claim_.dispute();
    outbox_.tell(NameConflict{*member, endpointOf(message), about_us});
    return;
  }
  if (about_us) return aliveAboutUs(message, *member);
  if (!moved && message.incarnation <= member->incarnation && !completes(message, *member)) return;
  takeOver(message, *member, now);
}

/// The entry that the message is about, made where there is none: dead, as nothing was said of it before.
Member* Membership::entryFor(const Alive& message, Clock::time_point now) {
  if (auto* known = table_.find(message.node)) return known;
  auto* made =
      table_.insert({message.node, endpointOf(message), message.meta, message.versions, 0, NodeState::Dead, now});
  if (made == nullptr && !full_told_) outbox_.tell(TableFull{message.node});
  full_told_ = made == nullptr;
  return made;
}

/// Nodes of the original program set their metadata without a new incarnation, after a first announcement without any.
bool Membership::completes(const Alive& message, const Member& member) {
  return member.state == NodeState::Alive && message.incarnation == member.incarnation && member.meta.empty() &&
         !message.meta.empty();
}

void Membership::aliveAboutUs(const Alive& message, Member& us) {
  if (message.incarnation < us.incarnation) return;
  const bool same_data = message.meta == us.meta && message.versions == us.versions;
  if (message.incarnation == us.incarnation && same_data) return;
  refute(us, message.incarnation, same_data ? "an earlier incarnation" : "outdated metadata");
}

void Membership::takeOver(const Alive& message, Member& member, Clock::time_point now) {
  dropSuspicion(member.name);
  const bool is_new = member.incarnation == 0;
  const auto before = is_new ? std::nullopt : std::optional(member.state);
  const auto endpoint = endpointOf(message);
  const bool same = member.meta == message.meta && member.endpoint == endpoint;
  member.incarnation = message.incarnation;
  member.meta = message.meta;
  member.endpoint = endpoint;
  member.versions = message.versions;
  if (member.state != NodeState::Alive) {
    member.state = NodeState::Alive;
    member.changed = now;
  }
  auto passed_on = message;
  passed_on.port = endpoint.port;
  broadcasts_.queue(member.name, encode(PacketMessage(std::move(passed_on))));
  if (before == NodeState::Alive && same) return;
  outbox_.members_changed = true;
  outbox_.tell(MemberChanged{member, before});
}

void Membership::suspect(const Suspect& message, Clock::time_point now) {
  auto* member = table_.find(message.node);
  if (member == nullptr || message.incarnation < member->incarnation) return;
  if (const auto found = suspicions_.find(message.node); found != suspicions_.end()) {
    deadlines_.erase({found->second.deadline(), message.node});
    if (found->second.confirm(message.from)) broadcasts_.queue(message.node, encode(PacketMessage(message)));
    deadlines_.emplace(found->second.deadline(), message.node);
    return;
  }
  if (member->state != NodeState::Alive) return;
  if (isUs(message.node)) return refute(*member, message.incarnation, "suspicion");
  startSuspicion(message, *member, now);
}

void Membership::startSuspicion(const Suspect& message, Member& member, Clock::time_point now) {
  broadcasts_.queue(member.name, encode(PacketMessage(message)));
  member.incarnation = message.incarnation;
  setState(member, NodeState::Suspect, now);
  const Suspicion suspicion(settings_.intervals, table_.size(), message.from, now);
  deadlines_.emplace(suspicion.deadline(), member.name);
  suspicions_.emplace(member.name, suspicion);
}

void Membership::dropSuspicion(const std::string& name) {
  const auto found = suspicions_.find(name);
  if (found == suspicions_.end()) return;
  deadlines_.erase({found->second.deadline(), name});
  suspicions_.erase(found);
}

void Membership::setState(Member& member, NodeState state, Clock::time_point now) {
  const auto before = member.state;
  member.state = state;
  member.changed = now;
  outbox_.members_changed = true;
  outbox_.tell(MemberChanged{member, before});
}

void Membership::dead(const Dead& message, Clock::time_point now) {
  auto* member = table_.find(message.node);
  if (member == nullptr || message.incarnation < member->incarnation) return;
  dropSuspicion(message.node);
  if (!member->active()) return;
  if (isUs(message.node) && !leaving_) return refute(*member, message.incarnation, "death");
  broadcasts_.queue(member->name, encode(PacketMessage(message)));
  member->incarnation = message.incarnation;
  setState(*member, message.from == message.node ? NodeState::Left : NodeState::Dead, now);
}

void Membership::refute(Member& us, std::uint32_t accusing, const char* what) {
  us.incarnation = above(std::max(us.incarnation, accusing));
  awareness_.change(1);
  broadcasts_.queue(us.name, encode(PacketMessage(aliveOf(us))));
  outbox_.tell(Refuted{us.incarnation, what});
}

Result<void> Membership::merge(const std::vector<Row>& rows, const Endpoint* asked, Clock::time_point now) {
  if (auto verdict = compatible(rows, settings_.versions); !verdict.ok()) return verdict;
  if (asked != nullptr && !earlier_.empty()) noteOutdated(rows, *asked);
  for (const auto& row : rows) {
    if (!isUs(row.name) || !isEarlier({row.address, row.port})) mergeRow(row, asked, now);
  }
  return {};
}

NameConflict::First Membership::firstOf(const Row& namesake, Clock::time_point now) const {
  using First = NameConflict::First;
  if (namesake.age == 0) return First::Unknown;
  const auto older_by = Duration(namesake.age) - std::chrono::floor<Duration>(now - us().changed);
  if (std::chrono::abs(older_by) >= kSameAge) return older_by > Duration::zero() ? First::Them : First::Us;
  return lowerOf(us().endpoint, {namesake.address, namesake.port});
}

/// Who is to keep our name, after a row that has it with another address.
NameConflict::First Membership::holderAfter(const Row& row, const Endpoint* asked, Clock::time_point now) {
  using First = NameConflict::First;
  claim_.dispute();
  // Anybody may ask, and say what he likes: that takes no node down.
  if (asked == nullptr) return First::Us;
  const Endpoint theirs{row.address, row.port};
  const bool by_third = row.age == 0 && !sameSocket(theirs, *asked);
  if (by_third && row.state == NodeState::Alive) {
    claim_.heldByThem(*asked, theirs, lowerOf(us().endpoint, theirs));
    return claim_.holder();
  }
  const auto holder = hasAliveOther() ? claim_.holder() : First::Unknown;
  return holder == First::Unknown ? firstOf(row, now) : holder;
}

/// `third` knows us by our name. Where others go on to know a namesake by it, that is still so.
void Membership::nameHeld(const Endpoint& third) {
  claim_.heldByUs(third);
  if (claim_.settled()) return outbox_.tell(NameSettled{});
  if (claim_.lost()) outbox_.tell(NameConflict{us(), claim_.namesake(), true, claim_.holder()});
}

void Membership::mergeRow(const Row& row, const Endpoint* asked, Clock::time_point now) {
  const Alive said{row.address, row.incarnation, row.meta, row.name, row.port, row.versions};
  const bool is_alive = row.state == NodeState::Alive;
  const bool elsewhere = isUs(row.name) && endpointOf(said) != us().endpoint && !leaving_;
  const bool there = row.state == NodeState::Suspect || (is_alive && usable(said));
  if (elsewhere && there) {
    outbox_.tell(NameConflict{us(), endpointOf(said), true, holderAfter(row, asked, now)});
    // An accusation carries no address: that of a namesake is refuted like one of ours.
    if (is_alive) return;
  }
  // Only who sends a table tells his age in it: we have asked ourselves.
  if (isUs(row.name) && row.age > 0) return;
  // A node that knows a namesake as dead takes our address as soon as it hears of us.
  const bool ours = elsewhere ? row.state == NodeState::Dead : is_alive;
  if (isUs(row.name) && ours && asked != nullptr && !leaving_) nameHeld(*asked);
  switch (row.state) {
    case NodeState::Alive: return alive(said, now);
    case NodeState::Suspect:
    case NodeState::Dead: return suspect({settings_.name, row.incarnation, row.name}, now);
    case NodeState::Left: return dead({row.name, row.incarnation, row.name}, now);
  }
}

std::vector<Row> Membership::rows(Clock::time_point now, const Endpoint& to) const {
  std::vector<Row> rows;
  rows.reserve(table_.size() + 1);
  if (outdated_.contains(plain(to))) {
    const auto& we = us();
    rows.push_back(
        {we.endpoint.address, last_earlier_, we.meta, we.name, we.endpoint.port, NodeState::Left, we.versions});
  }
  for (const auto* member : table_.all()) {
    rows.push_back({member->endpoint.address, member->incarnation, member->meta, member->name, member->endpoint.port,
                    member->state, member->versions});
    if (isUs(member->name))
      rows.back().age = std::max<std::int64_t>(1, std::chrono::floor<Duration>(now - member->changed).count());
  }
  return rows;
}

void Membership::leave(Clock::time_point now) {
  if (std::exchange(leaving_, true)) return;
  if (claim_.lost()) return broadcasts_.drop(settings_.name);
  dead({settings_.name, us().incarnation, settings_.name}, now);
}

void Membership::newRound(Clock::time_point now) {
  const auto there = [this](const Endpoint& third) { return table_.activeAt(third); };
  claim_.keep(there);
  std::erase_if(outdated_, [&](const Endpoint& third) { return !there(third); });
  for (auto& member : table_.newRound(now - settings_.intervals.gossip_to_dead, settings_.name)) {
    broadcasts_.drop(member.name);
    full_told_ = false;
    outbox_.members_changed = true;
    outbox_.tell(MemberForgotten{std::move(member.name)});
  }
}

Clock::time_point Membership::next() const {
  return deadlines_.empty() ? Clock::time_point::max() : deadlines_.begin()->first;
}

void Membership::advance(Clock::time_point now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const auto name = deadlines_.begin()->second;
    dead({settings_.name, table_.find(name)->incarnation, name}, now);
  }
}

bool Membership::hasAliveOther() const {
  return std::any_of(table_.all().begin(), table_.all().end(),
                     [this](const Member* member) { return member->state == NodeState::Alive && !isUs(member->name); });
}

}  // namespace sse::gossip
