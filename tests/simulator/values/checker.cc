#include "simulator/values/checker.h"

#include <algorithm>
#include <sstream>

namespace sse::simulator::values {
namespace {

constexpr const char* kIncomplete = "values-incomplete";

/// Returns an empty string for a removal.
std::string valueIn(const channel::Entry& entry) { return std::string(isRemoval(entry) ? "" : entry.body()); }

std::string valueIn(const Table& table, const std::string& channel) {
  return table.contains(channel) ? table.at(channel) : "";
}

std::uint64_t headOf(const Node& node) { return node.journal.names().nameOf(node.journal.head()).number; }

/// The parts of a state record that the checker needs. docs/internals/formats.md describes the format.
struct StateRecord {
  explicit StateRecord(const std::string& text) {
    std::istringstream lines(text);
    lines >> token >> token >> token >> token;
    std::uint64_t number = 0;
    for (std::string group; lines >> number && std::getline(lines, group);) {
      if (!group.starts_with(" \t")) saved = std::min(saved, number);
    }
  }
  std::string token;
  std::uint64_t saved = UINT64_MAX;  ///< the lowest number of any group
};

}  // namespace

void Checker::expect(bool holds, const std::string& fault) {
  if (holds || has_ended_) return;
  rng_.trace("FAULT: ", fault);
  fault_ = fault;
  has_ended_ = true;
}

void Checker::expectSame(bool holds, const std::string& fault) {
  const auto& members = cluster_.members;
  const bool groups_differ = members.front().groups != members.back().groups;
  if (!holds && groups_differ && episode_.is_exposed) has_ended_ = true;
  expect(holds, fault);
}

void Checker::beginEpisode() {
  const auto& storage = cluster_.storage;
  before_ = checkAgreement();
  episode_ = {};
  episode_.after = storage.data().last;
  episode_.epoch = storage.epoch();
  episode_.reports = cluster_.logged(kIncomplete);
  episode_.token = StateRecord(storage.data().copy.state).token;
  for (std::size_t i = 0; i < cluster_.members.size(); ++i) episode_.survivors.insert(i);
  episode_.keepers = episode_.survivors;
}

void Checker::observe() {
  const auto& data = cluster_.storage.data();
  const StateRecord state(data.copy.state);
  episode_.is_exposed = episode_.is_exposed || state.saved < data.trimmed;
  const auto before = std::exchange(episode_.token, state.token);
  // The first token after a deletion belongs to the loss that was already counted.
  if (before != state.token && !before.empty() && !state.token.starts_with("full")) ++episode_.copy_losses;
  std::erase_if(episode_.keepers, [&](std::size_t index) {
    const auto& member = cluster_.members[index];
    // A node passes over unread events when it has to send a gap to a stream that resumed from a lost position.
    const bool has_skipped = headOf(*member.node) > member.link->reached();
    return cluster_.storage.epoch() != episode_.epoch || member.link->reached() < data.trimmed || has_skipped;
  });
}

void Checker::noteKilled(std::size_t index) {
  episode_.survivors.erase(index);
  episode_.keepers.erase(index);
}

void Checker::noteCopyDamage(bool is_deleted) {
  ++episode_.copy_losses;
  episode_.is_damaged = true;
  episode_.token.clear();
  episode_.is_copy_deleted = episode_.is_copy_deleted || is_deleted;
  episode_.is_exposed = episode_.is_exposed || is_deleted;
}

void Checker::noteRecovery(Storage::Recovery how, const Storage::Data& data) {
  const auto& now = cluster_.storage.data();
  episode_.is_damaged = true;
  if (how != Storage::Recovery::Restart) episode_.keepers.clear();
  if (data.copy.state != now.copy.state) noteCopyDamage(false);
  if (how == Storage::Recovery::Restore) return;
  for (auto next = now.events.upper_bound(data.last); next != now.events.end(); ++next) {
    episode_.lost.emplace(next->second->channel(), std::pair(data.last, valueIn(*next->second)));
  }
}

Table Checker::checkAgreement() {
  Table agreed;
  for (const auto& member : cluster_.members) {
    expect(member.node->journal.values()->isServing(), "a node does not serve values after recovery");
    expect(headOf(*member.node) <= cluster_.storage.data().last, "a node's IDs are ahead of the log");
    if (has_ended_) break;
    const auto table = tableOf(*member.node);
    for (const auto& channel : kChannels) {
      if (!member.node->journal.values()->covers(channel)) continue;
      const auto value = valueIn(table, channel);
      if (agreed.emplace(channel, value).first->second == value) continue;
      rng_.trace("node ", text(member.node->journal.tag()), " differs in ", channel, ": ", value, agreed[channel]);
      expectSame(false, "nodes disagree after recovery");
    }
  }
  return agreed;
}

void Checker::endEpisode() {
  observe();
  const auto values = checkAgreement();
  for (const auto& [channel, value] : values) checkChannel(channel, value);
  const bool may_report = episode_.is_exposed || episode_.is_damaged;
  expect(may_report || cluster_.logged(kIncomplete) == episode_.reports, "a loss is reported although there was none");
  if (episode_.is_exposed && episode_.copy_losses == 1 && !episode_.keepers.empty()) ++tally.rescues;
}

bool Checker::anyCovers(const std::set<std::size_t>& nodes, const std::string& channel) const {
  return std::ranges::any_of(nodes,
                             [&](auto i) { return cluster_.members[i].node->journal.values()->covers(channel); });
}

void Checker::checkChannel(const std::string& channel, const std::string& found) {
  auto expected = valueIn(before_, channel);
  std::uint64_t number = 0;
  const auto& events = cluster_.storage.data().events;
  for (auto next = events.upper_bound(episode_.after); next != events.end(); ++next) {
    if (next->second->channel() != channel) continue;
    number = next->first;
    expected = valueIn(*next->second);
  }
  const auto [first, last] = episode_.lost.equal_range(channel);
  const auto is_found = [&](const auto& lost) { return lost.second.first >= number && lost.second.second == found; };
  if (found == expected || std::any_of(first, last, is_found)) return;
  rng_.trace(channel, " should be ", expected, " from event ", number, ", but is ", found);
  ++tally.losses;
  const std::string what = expected.empty() ? "a removed value has returned" : "a change is undone";
  expect(episode_.is_exposed, what + " although storage had everything");
  // After a second loss, a node that was started from the first incomplete copy may rewrite it before a keeper does.
  const bool is_single_loss = episode_.copy_losses <= 1;
  expect(!is_single_loss || !anyCovers(episode_.keepers, channel), what + " although a node had a complete table");
  const bool may_be_silent = episode_.is_copy_deleted && (!is_single_loss || !anyCovers(episode_.survivors, channel));
  expect(may_be_silent || cluster_.logged(kIncomplete) > episode_.reports, what + " without `values-incomplete`");
}

}  // namespace sse::simulator::values
