#include "api/export/snapshot.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "channel/stored_log.h"

namespace sse::api {
namespace {

/// Returns the entry's own copy of the name `channel`.
std::string_view nameInEntry(const channel::Entry& entry, std::string_view channel) {
  auto found = entry.channel();
  forEachName(entry.moreChannels(), [&](std::string_view name) {
    if (name == channel) found = name;
  });
  return found;
}

channel::EntryRef withOnlyChannels(const channel::Entry& entry, const std::vector<std::string_view>& channels) {
  std::string names;
  const auto add = [&](std::string_view name) {
    if (std::ranges::find(channels, name) != channels.end()) names.append(name).append("\n");
  };
  add(entry.channel());
  forEachName(entry.moreChannels(), add);
  auto event = entry.view();
  event.channel = std::string_view(names).substr(0, names.find('\n'));
  event.more_channels = std::string_view(names).substr(event.channel.size() + 1);
  return channel::Entry::make(event, entry.position());
}

}  // namespace

HistorySnapshot::HistorySnapshot(const channel::Journal& journal) {
  const auto head = journal.head();
  const auto restart = [this] {
    items_.clear();
    evictions_.clear();
    durable_streams_ = 0;
  };
  journal.listing().each(restart, [&](const channel::StoredLog& log) { addChannel(log, head); });
  addBroadcasts(journal, head);
  addGapsForEvictions();
  // A gap has the position of an evicted event, and another channel of that event may still have it. Sort the gap
  // first, so that the event's items stay adjacent for `take`.
  std::ranges::sort(items_, {}, [](const Item& item) {
    return std::pair(item.entry->position(), item.entry->kind() != EventKind::Hole);
  });
  total_ = items_.size();
}

/// The caller holds the journal's lock throughout, so none of the channel's events can be evicted during the copy.
void HistorySnapshot::addChannel(const channel::StoredLog& log, std::uint64_t head) {
  if (isInternalChannel(log.name())) return;
  if (log.run() != nullptr && log.run()->edited) {
    ++durable_streams_;
    return;
  }
  if (log.fullFloor() != 0 && log.deletion() == 0 && log.run() == nullptr) {
    evictions_.push_back({log.name(), log.fullFloor()});
  }
  for (std::uint32_t i = 0, end = log.after(head); i < end; ++i) {
    channel::Entry& entry = *log.at(i);
    const bool is_revoked = log.growth && log.growth->left_out.contains(entry.position());
    if (entry.hidden() || entry.syncLoss() || (is_revoked && entry.step() == channel::Step::End)) continue;
    items_.push_back({channel::EntryRef(&entry), nameInEntry(entry, log.name())});
  }
}

void HistorySnapshot::addBroadcasts(const channel::Journal& journal, std::uint64_t head) {
  channel::Query query;
  query.past_until = UINT64_MAX;
  query.max_events = query.max_bytes = SIZE_MAX;
  std::vector<channel::EntryRef> entries;
  for (bool more = true; more;) {
    const auto read = journal.read(query, entries);
    query.after = read.upto;
    more = read.more;
  }
  for (auto& entry : entries) {
    if (entry->position() <= head) items_.push_back({std::move(entry), {}});
  }
}

/// Adds a gap where a channel has evicted events. Channels evict separately, so after an import with `--keep-ids`, a
/// client can resume from an older event of another channel, and must then learn of the loss. IDs that a node assigned
/// do not survive an import, so only evictions after the first event with a publisher's ID need a gap.
void HistorySnapshot::addGapsForEvictions() {
  std::uint64_t first_with_id = UINT64_MAX;
  for (const auto& item : items_) {
    if (!item.entry->publisherId().empty()) first_with_id = std::min(first_with_id, item.entry->position());
  }
  for (const auto& [name, position] : std::exchange(evictions_, {})) {
    if (position <= first_with_id) continue;
    const auto gap = channel::Entry::make(Loss{.channel = name, .upto = {}});
    items_.push_back({channel::Entry::make(gap->view(), position), {}});
  }
}

channel::EntryRef HistorySnapshot::take() {
  auto entry = items_.front().entry;
  const bool is_shared = !entry->moreChannels().empty();
  std::vector<std::string_view> channels;
  for (; !items_.empty() && items_.front().entry.get() == entry.get(); items_.pop_front()) {
    if (is_shared) channels.push_back(items_.front().channel);
  }
  return is_shared ? withOnlyChannels(*entry, channels) : entry;
}

unsigned HistorySnapshot::percent() const {
  return empty() ? 100 : static_cast<unsigned>(100 * (total_ - items_.size()) / total_);
}

Result<std::vector<channel::EntryRef>> snapshotOfValues(channel::Journal& journal) {
  std::vector<channel::EntryRef> found;
  const auto* values = journal.values();
  if (values == nullptr) return found;
  const Error loading{Code::Unavailable, "values: the current values are being loaded; retry later"};
  if (!values->isServing()) return loading;
  std::uint64_t place = 0;
  while (const auto page = values->valuesAfter(place)) {
    if (!values->isServing()) return loading;
    found.insert(found.end(), page->begin(), page->end());
  }
  if (!values->isServing()) return loading;
  // A value that changed between two pages was collected more than once. Keep only its newest version.
  std::unordered_map<std::string_view, std::size_t> newest;
  for (std::size_t i = 0; i < found.size(); ++i) newest[found[i]->channel()] = i;
  std::vector<channel::EntryRef> unique;
  unique.reserve(newest.size());
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (newest.at(found[i]->channel()) == i) unique.push_back(found[i]);
  }
  return unique;
}

}  // namespace sse::api
