#include "simulator/values/cluster.h"

#include <algorithm>
#include <utility>

#include "sse/channel_pattern.h"

namespace sse::simulator::values {
namespace {

channel::Limits limitsWith(const Groups& groups) {
  channel::Limits limits;
  limits.groups = match::PatternList(groups);
  limits.policies.assign(groups.size(), {.latest = true});
  // A quarter of the budget holds three removals, so that older ones are forgotten as soon as they are saved.
  limits.value_budget = 5000;
  return limits;
}

}  // namespace

Metrics& sharedMetrics() {
  static conformance::FakeMetrics metrics;
  return metrics;
}

Table tableOf(Node& node, const std::string& pattern) {
  constexpr unsigned kLoop = 63;
  auto& values = *node.journal.values();
  channel::Log* const log = values.join(ChannelPattern::wildcard(pattern)->name(), kLoop).log;
  channel::ValueCursor cursor;
  const auto changes = values.readChanges({&log, 1}, cursor, SIZE_MAX).value();
  node.journal.leave(log, kLoop, node.nowUs());
  Table table;
  for (const auto& value : changes.values) table.emplace(value.entry->channel(), value.entry->body());
  return table;
}

void Cluster::start(std::size_t index, const Groups& groups) {
  if (index == members.size()) members.emplace_back();
  Member& member = members[index];
  if (member.node) {
    for (const auto& line : member.node->logger.lines()) ++logged_by_killed_[line.id];
  }
  member.link.reset();
  member.groups = groups;
  Tag tag;
  std::ranges::copy(std::to_string(10'000'000 * (index + 1) + processes_++), tag.begin());
  rng_.trace("node ", text(tag), " starts with ", groups.size(), " groups, first ", groups.front());
  member.node = std::make_shared<Node>(
      Node::Parts{tag, limitsWith(groups), now_, rng_, sharedMetrics(), [](const Tag&) { return false; }, [] {}});
  Node& node = *member.node;
  node.followLog([&node] { node.state = publish::NodeState::Ready; });
  node.registrations.push_back(node.bus.subscribe<Warned>(
      [this, tag](const Warned& warning) { rng_.trace("node ", text(tag), " warns: ", warning.text); }));
  member.link = std::make_unique<Link>(node, storage, rng_);
}

void Cluster::publish(std::size_t index, const std::string& channel, const std::string& data,
                      std::function<void(bool)> done) {
  const auto body = data.empty() ? "event: " + std::string(kRemovalEvent) + "\ndata: {}\n" : "data: " + data + "\n";
  EventView event;
  event.channel = channel;
  event.body = body;
  Node& node = *members[index].node;
  node.appender.append({{channel::Entry::make(event)}}, publish::Source::Post,
                       [done = std::move(done)](std::size_t, const auto& outcome) { done(outcome.accepted()); });
  node.loop.run();
}

void Cluster::advance(Duration time) {
  now_ += time;
  for (const auto& member : members) member.node->loop.advance(time);
}

bool Cluster::deliverAll() {
  constexpr int kMaxRounds = 5000;
  for (int round = 0; round < kMaxRounds; ++round) {
    bool moved = false;
    for (const auto& member : members) {
      if (!member.link->step(0)) continue;
      moved = true;
      after_step();
    }
    if (!moved) return true;
  }
  return false;
}

bool Cluster::run(Duration time) {
  for (const auto until = now_ + time; now_ < until; advance(kTick)) {
    if (!deliverAll()) return false;
  }
  return deliverAll();
}

bool Cluster::settle() {
  constexpr int kMaxRounds = 8;
  // Longer than the timeout of a page, whose response may have been lost.
  constexpr Duration kQuiet = replica::LogPages::kTimeout + Duration(2000);
  for (int round = 0; round < kMaxRounds; ++round) {
    const auto writes = storage.writes();
    if (!run(round == 0 ? Duration(4000) : kQuiet)) return false;
    if (round > 0 && storage.writes() == writes && isServing()) return true;
  }
  return false;
}

bool Cluster::isServing() const {
  return std::ranges::all_of(members, [](const Member& member) { return member.node->journal.values()->isServing(); });
}

std::size_t Cluster::logged(const std::string& id) const {
  const auto killed = logged_by_killed_.find(id);
  std::size_t count = killed != logged_by_killed_.end() ? killed->second : 0;
  for (const auto& member : members) count += member.node->logger.lines(id).size();
  return count;
}

}  // namespace sse::simulator::values
