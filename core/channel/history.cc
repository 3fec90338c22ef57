#include "channel/history.h"

#include <algorithm>

#include "channel/merge.h"
#include "sse/channel_pattern.h"

namespace sse::channel {
namespace {

constexpr std::uint64_t kMostBehind = 4096;

bool hasRight(const Entry& entry, const ChannelSet* rights) {
  if (rights == nullptr) return false;
  bool found = rights->has(entry.channel());
  forEachName(entry.moreChannels(), [&](std::string_view name) { found = found || rights->has(name); });
  return found;
}

/// False if each log of the query that has the entry is read only from a later position on.
bool isSince(const Entry& entry, const Query& query) {
  if (query.since.empty()) return true;
  if (entry.channel().empty()) return entry.position() > query.since.back();
  for (std::size_t i = 0; i < query.logs.size(); ++i) {
    const auto& name = query.logs[i]->name();
    bool has = name == entry.channel() || ChannelPattern::isName(name);
    forEachName(entry.moreChannels(), [&](std::string_view other) { has = has || other == name; });
    if (has && entry.position() > query.since[i]) return true;
  }
  return false;
}

/// False if this node has seen the channel's run from its Begin on, or has asked the log for it.
bool isUnknown(const StoredLog* log) {
  if (log == nullptr) return true;
  if (log->recalled) return false;
  return log->growth ? log->run() != nullptr && !log->run()->whole : log->deletion() == 0;
}

}  // namespace

bool isLeftOut(const Entry& entry, const Store& store) {
  const StoredLog* log = store.find(entry.channel());
  return log != nullptr && log->growth && log->growth->isLeftOut(entry.position());
}

bool visible(const Entry& entry, const Query& query) {
  if (entry.step() >= Step::Begin) return false;
  if (entry.backfilled() && entry.position() > query.past_until) return false;
  if (entry.syncLoss()) return entry.position() > query.past_until && (query.resumed || !entry.hasAge());
  if (entry.kind() == EventKind::Restricted) return hasRight(entry, query.rights);
  if (entry.kind() != EventKind::Client && entry.kind() != EventKind::CloseClient) return true;
  if (entry.ephemeral() && query.chosen) return false;
  return entry.clientHash() == query.client_hash && entry.client() == query.client;
}

Extent History::extent(const Log* log) const {
  const base::Lock lock(parts_.mutex);
  return stored(*log).extent();
}

std::optional<std::uint64_t> History::beforePublisherId(const Query& query, std::string_view id) const {
  const base::Lock lock(parts_.mutex);
  const auto& ids = parts_.store.publisherIds();
  std::optional<std::uint64_t> before;
  const auto look = [&](const Log& log) {
    const auto* entry = ids.oldest(&log, id, [&query](const Entry& one) { return visible(one, query); });
    if (entry != nullptr) before = std::min(before.value_or(entry->position()), entry->position());
  };
  for (const Log* log : query.logs) look(*log);
  look(parts_.store.broadcasts());
  return before;
}

Newest History::newest(const Query& query, std::size_t count) const {
  const base::Lock lock(parts_.mutex);
  Newest newest{parts_.store.head(), 0};
  Merge merged(Merge::Towards::Older);
  const auto open = [&merged](const StoredLog& log) {
    if (log.size() > 0) merged.add(log, log.size() - 1);
  };
  for (const Log* log : query.logs) open(stored(*log));
  open(parts_.store.broadcasts());
  while (newest.events < count) {
    const Entry* entry = merged.next();
    if (entry == nullptr) break;
    const bool again = entry->position() == newest.before + 1 && newest.events > 0;  // from another of its logs
    if (again || !entry->deliverable() || !visible(*entry, query)) continue;
    newest = {entry->position() - 1, newest.events + 1};
  }
  return newest;
}

bool History::misses(const Log* log, const std::vector<Identity>& had) const {
  const base::Lock lock(parts_.mutex);
  const auto known = [own = parts_.own, arrived = &parts_.intake.arrived](const Tag& epoch) {
    return epoch == own || arrived->knows(epoch);
  };
  return stored(*log).extra().lost.exceeds(had, known) || parts_.store.broadcasts().extra().lost.exceeds(had, known) ||
         parts_.retention.lost_anywhere.exceeds(had, known);
}

bool History::lostLater(const Log* log, std::uint64_t position) const {
  const base::Lock lock(parts_.mutex);
  const Entry* entry = parts_.store.firstAfter(position - 1);
  if (entry == nullptr || entry->channel() == log->name()) return false;
  // Ages are told in whole milliseconds.
  return stored(*log).extra().loss.unplaced_at > entry->publishedAt() + 1000;
}

bool History::has(const Log* log, std::uint64_t position) const {
  const base::Lock lock(parts_.mutex);
  const auto& kept = stored(*log);
  const auto behind = kept.after(position);
  return behind > 0 ? kept.at(behind - 1)->position() == position : kept.floor() >= position;
}

std::vector<Tag> History::strangers(const std::vector<Identity>& had) const {
  std::vector<Tag> found;
  const base::Lock lock(parts_.mutex);
  const auto& arrived = parts_.intake.arrived;
  if (arrived.crowded()) return found;
  for (const auto& id : had) {
    if (id.number > 0 && id.origin != parts_.own && !arrived.knows(id.origin)) found.push_back(id.origin);
  }
  return found;
}

/// Event numbers of an epoch only grow. So before its first entry after the position, this node had all of it up to
/// that entry's number. A lost range does not say so, nor does an entry that is gone.
std::optional<Checkpoint> History::checkpointAt(std::uint64_t position) const {
  const base::Lock lock(parts_.mutex);
  const auto& store = parts_.store;
  const std::uint64_t head = store.head();
  if (position > head || head - position > kMostBehind || parts_.retention.anyLost() > position) return std::nullopt;
  auto checkpoint = parts_.checkpoint(position);
  for (const Entry* entry = store.newest(); entry != nullptr && entry->position() > position;
       entry = Store::previous(*entry)) {
    if (entry->kind() == EventKind::Hole) return std::nullopt;
    if (entry->identity().origin == parts_.own) continue;
    const auto known = std::ranges::find(checkpoint.highest, entry->identity().origin, &Identity::origin);
    if (known == checkpoint.highest.end()) return std::nullopt;
    // A client from before an epoch's first event must not seem to have some of it: the next node may not know it yet.
    const bool first = entry->identity().number == parts_.intake.firsts.numberOf(known->origin);
    known->number = first ? 0 : entry->identity().number - 1;
  }
  return checkpoint;
}

std::uint64_t History::pastUntil(std::uint64_t position) const {
  const base::Lock lock(parts_.mutex);
  return parts_.intake.pastUntil(position);
}

bool History::hasHad(const Identity& event) const {
  const base::Lock lock(parts_.mutex);
  const auto highest =
      std::max(parts_.intake.arrived.numberOf(event.origin), parts_.retention.never_came.numberOf(event.origin));
  return event.origin == parts_.own || event.number <= highest;
}

Grown History::grown(std::string_view channel) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  const auto floor = log != nullptr ? log->floor() : parts_.retention.forgottenFloor();
  Grown grown;
  grown.head = parts_.names.nameOf(parts_.store.head());
  grown.unknown = parts_.names.base() > 0 && floor > std::max(parts_.names.base(), parts_.log_lost) && isUnknown(log);
  if (log == nullptr) return grown;
  grown.plain = log->plain;
  if (log->size() > 0 && log->newest()->kind() != EventKind::Hole) grown.newest = log->newest()->identity();
  if (!log->growth) return grown;
  grown.run = log->growth->run();
  grown.turn = log->growth->turn;
  grown.pause_us = log->growth->pause_us;
  grown.value_bytes = log->growth->valueBytes();
  return grown;
}

std::string History::value(std::string_view channel, std::string_view name) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  if (log == nullptr || !log->growth) return {};
  const auto found = log->growth->values().find(std::string(name));
  return found == log->growth->values().end() ? std::string() : found->second;
}

std::optional<std::uint64_t> History::digestAt(std::string_view channel, std::uint64_t to) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  if (log == nullptr || log->run() == nullptr) return std::nullopt;
  for (std::uint32_t i = log->size(); i > 0 && log->size() - i < kMostBehind; --i) {
    if (log->at(i - 1)->step() != Step::Piece) continue;
    const Mark mark = markOf(log->at(i - 1)->idempotency());
    if (mark.key != log->run()->body.key || mark.to < to) break;
    if (mark.to == to) return mark.digest;
  }
  return std::nullopt;
}

std::uint64_t History::unknownUpto(const Log* log) const {
  const base::Lock lock(parts_.mutex);
  const auto upto = parts_.retention.unknown_upto;
  const bool may = upto > std::max(parts_.names.base(), parts_.log_lost);
  return may && !ChannelPattern::isName(log->name()) && isUnknown(&stored(*log)) ? upto : 0;
}

bool History::hasMarks() const {
  const base::Lock lock(parts_.mutex);
  return parts_.intake.has_marks;
}

bool History::showsOlder(const Entry& entry, const Query& query) const {
  if (!visible(entry, query) || !isSince(entry, query)) return false;
  if (entry.step() == Step::None) return true;
  const base::Lock lock(parts_.mutex);
  return !isLeftOut(entry, parts_.store);
}

}  // namespace sse::channel
