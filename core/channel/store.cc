#include "channel/store.h"

#include <utility>

#include "base/tag.h"
#include "sse/presence.h"

namespace sse::channel {

void IdleOrder::touch(StoredLog& log, std::int64_t now_us) {
  remove(log);
  log.idle = {newest_, nullptr, now_us};
  (newest_ != nullptr ? newest_->idle.newer : oldest_) = &log;
  newest_ = &log;
}

void IdleOrder::remove(StoredLog& log) {
  if (log.idle.older == nullptr && oldest_ != &log) return;
  (log.idle.older != nullptr ? log.idle.older->idle.newer : oldest_) = log.idle.newer;
  (log.idle.newer != nullptr ? log.idle.newer->idle.older : newest_) = log.idle.older;
  log.idle = {nullptr, nullptr, log.idle.last_used};
}

std::uint64_t PublisherIds::nameOf(const Log* log, std::string_view id) {
  return base::stableHash(id, base::hashName({reinterpret_cast<const char*>(&log), sizeof(void*)}));
}

void PublisherIds::add(const Log* log, Entry* entry) {
  if (entry->publisherId().empty()) return;
  const auto name = nameOf(log, entry->publisherId());
  if (oldest_.find(name) == nullptr) return oldest_.add(name, *entry);
  repeats_.emplace(Place{name, entry->position()}, entry);
}

void PublisherIds::remove(const Log* log, const Entry* entry) {
  if (entry->publisherId().empty()) return;
  const auto name = nameOf(log, entry->publisherId());
  if (!oldest_.remove(name, *entry)) {
    repeats_.erase({name, entry->position()});
  } else if (const auto next = repeats_.lower_bound({name, 0}); next != repeats_.end() && next->first.name == name) {
    oldest_.add(name, *next->second);
    repeats_.erase(next);
  }
}

void PublisherIds::prefetch(const Log* log, const Entry& entry) const {
  if (!entry.publisherId().empty()) oldest_.prefetch(nameOf(log, entry.publisherId()));
}

const Entry* PublisherIds::oldest(const Log* log, std::string_view id,
                                  const std::function<bool(const Entry&)>& seen) const {
  const auto name = nameOf(log, id);
  const auto wanted = [&](const Entry& entry) { return entry.publisherId() == id && seen(entry); };
  if (const Entry* first = oldest_.find(name, wanted)) return first;
  for (auto next = repeats_.lower_bound({name, 0}); next != repeats_.end() && next->first.name == name; ++next) {
    if (wanted(*next->second)) return next->second;
  }
  return nullptr;
}

void Views::add(StoredLog& log) {
  auto pattern = match::Pattern::named(log.name());
  const auto& beginning = pattern.beginning();
  auto& views = groups_[beginning.size()][beginning];
  views.push_back({std::move(pattern), &log});
  ++changes_;
}

void Views::remove(const StoredLog& log) {
  const auto pattern = match::Pattern::named(log.name());
  const auto& beginning = pattern.beginning();
  const auto group = groups_.find(beginning.size());
  const auto views = group->second.find(beginning);
  std::erase_if(views->second, [&log](const View& view) { return view.log == &log; });
  if (views->second.empty()) group->second.erase(views);
  if (group->second.empty()) groups_.erase(group);
  ++changes_;
}

const std::vector<StoredLog*>& Views::of(StoredLog& channel) {
  if (const auto& known = channel.extra().views; known.changes == changes_) return known.logs;
  auto& known = channel.extras().views;
  known.changes = changes_;
  known.logs.clear();
  const std::string_view name = channel.name();
  if (isPresenceChannel(name)) return known.logs;
  for (const auto& [length, group] : groups_) {
    if (length > name.size()) break;
    const auto views = group.find(name.substr(0, length));
    if (views == group.end()) continue;
    for (const auto& view : views->second) {
      if (view.pattern.matches(name)) known.logs.push_back(view.log);
    }
  }
  return known.logs;
}

namespace {

constexpr std::uint64_t kMarkEvery = 256;

}  // namespace

Store::~Store() {
  while (oldest_ != nullptr) {
    StoredLog& log = *oldest_->log_;
    letGo(*log.popOldest(), log);
  }
  channels_.each([](StoredLog& log) { delete &log; });
}

StoredLog* Store::find(std::string_view channel) const {
  return channels_.find(base::hashName(channel), [channel](const StoredLog& log) { return log.name() == channel; });
}

StoredLog& Store::make(std::string_view channel, std::uint64_t floor) {
  auto log = std::make_unique<StoredLog>(std::string(channel), floor);
  const std::string_view name = log->name();
  if (ChannelPattern::isName(name)) {
    views.add(*log);
  } else if (is_sorted_ && !isPresenceChannel(name)) {
    sorted_.emplace(name, log.get());
  }
  channels_.add(base::hashName(name), *log);
  return *log.release();
}

void Store::erase(StoredLog& log) {
  if (ChannelPattern::isName(log.name())) {
    views.remove(log);
  } else if (is_sorted_) {
    sorted_.erase(log.name());
  }
  idle.remove(log);
  channels_.remove(base::hashName(log.name()), log);
  delete &log;
}

std::vector<StoredLog*> Store::fitting(const match::Pattern& pattern) {
  if (!is_sorted_) {
    is_sorted_ = true;
    channels_.each([this](StoredLog& log) {
      if (!ChannelPattern::isName(log.name()) && !isPresenceChannel(log.name())) sorted_.emplace(log.name(), &log);
    });
  }
  std::vector<StoredLog*> found;
  const auto& beginning = pattern.beginning();
  for (auto each = sorted_.lower_bound(beginning); each != sorted_.end() && each->first.starts_with(beginning);
       ++each) {
    if (pattern.matches(each->first)) found.push_back(each->second);
  }
  return found;
}

void Store::append(Entry& entry, StoredLog& log, const Arrival& arrival, std::size_t recent_bytes) {
  ++head_;
  entry.number(head_, arrival.identity, names_.nameOf(head_));
  entry.appended_at_ = arrival.now_us;
  entry.from_sync_ = arrival.from_sync;
  if (arrival.hidden) entry.in_run_ = Entry::InRun::Hidden;
  if (entry.kind_ == EventKind::Hole && log.run() != nullptr) entry.in_run_ = Entry::InRun::Break;
  entry.log_ = &log;
  entry.references_.fetch_add(1, std::memory_order_relaxed);
  entry.older_ = newest_;
  entry.newer_ = nullptr;
  (newest_ != nullptr ? newest_->newer_ : oldest_) = &entry;
  newest_ = &entry;
  if (head_ % kMarkEvery == 0) marks_.emplace_hint(marks_.end(), head_, &entry);
  if (entry.ephemeral_) ephemeral_.emplace_hint(ephemeral_.end(), head_, &entry);
  log.push(&entry, recent_bytes);
  bytes_ += entry.footprint();
  ++events_;
  publisher_ids_.add(&log, &entry);
}

void Store::addTo(Entry& entry, StoredLog& log, std::size_t recent_bytes) {
  log.push(&entry, recent_bytes);
  publisher_ids_.add(&log, &entry);
  more_logs_[&entry].push_back(&log);
}

/// Gives the entry if `log`, which has removed it, was the last that had it.
EntryRef Store::letGo(Entry& entry, StoredLog& log) {
  publisher_ids_.remove(&log, &entry);
  if (more_logs_.empty()) return unlink(entry);
  const auto found = more_logs_.find(&entry);
  if (found == more_logs_.end()) return unlink(entry);
  auto& more = found->second;
  if (entry.log_ == &log) std::swap(entry.log_, more.back());
  std::erase(more, &log);

  if (more.empty()) more_logs_.erase(found);
  return {};
}

EntryRef Store::unlink(Entry& entry) {
  if (entry.position_ % kMarkEvery == 0) marks_.erase(entry.position_);
  if (entry.ephemeral_) ephemeral_.erase(entry.position_);
  (entry.older_ != nullptr ? entry.older_->newer_ : oldest_) = entry.newer_;
  (entry.newer_ != nullptr ? entry.newer_->older_ : newest_) = entry.older_;
  bytes_ -= entry.footprint();
  --events_;
  entry.log_ = nullptr;
  return EntryRef::adopt(&entry);
}

bool Store::belongsTo(const StoredLog& view, const Entry& entry, const StoredLog* except) {
  const auto fits = [&](StoredLog* log) {
    if (log == except || log == &broadcasts_ || ChannelPattern::isName(log->name())) return false;
    const auto& fitting = views.of(*log);
    return std::ranges::find(fitting, &view) != fitting.end();
  };
  if (fits(entry.log_)) return true;
  const auto more = more_logs_.find(&entry);
  return more != more_logs_.end() && std::ranges::any_of(more->second, fits);
}

const Entry& Store::removeOldest(StoredLog& log, bool missed) {
  Entry& entry = *log.popOldest(missed);
  if (auto last = letGo(entry, log)) removed_.push_back(std::move(last));
  return entry;
}

void Store::takeOut(Entry& entry, StoredLog& log) {
  const auto behind = log.after(entry.position());
  if (behind == 0 || log.at(behind - 1) != &entry) return;
  log.remove(&entry);
  if (auto last = letGo(entry, log)) removed_.push_back(std::move(last));
}

void Store::remove(Entry& entry) {
  entry.log_->remove(&entry);
  removed_.push_back(letGo(entry, *entry.log_));
}

/// Starts at the nearest mark at or before the position instead of walking the whole list.
const Entry* Store::firstAfter(std::uint64_t position) const {
  constexpr std::uint64_t kNearHead = 256;
  const Entry* entry = oldest_;
  if (newest_ == nullptr || newest_->position_ <= position) return nullptr;
  if (newest_->position_ - position <= kNearHead) {
    entry = newest_;
    while (entry->older_ != nullptr && entry->older_->position_ > position) entry = entry->older_;
    return entry;
  }
  if (auto mark = marks_.upper_bound(position); mark != marks_.begin()) entry = std::prev(mark)->second;
  while (entry != nullptr && entry->position_ <= position) entry = entry->newer_;
  return entry;
}

}  // namespace sse::channel
