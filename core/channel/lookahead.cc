#include "channel/lookahead.h"

#include <array>

#include "base/prefetch.h"
#include "base/tag.h"

namespace sse::channel {
namespace {

/// With fewer channels, the logs stay in the CPU cache, and their entries are laid out almost in eviction order.
constexpr std::size_t kMinChannels = 128;

}  // namespace

bool Lookahead::pays() const { return store_.channels().size() >= kMinChannels; }

void Lookahead::beforeAppend(std::span<const Entry* const> entries) const {
  if (entries.size() < 2 || !pays()) return;
  std::array<std::uint64_t, kMost> hashes;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    hashes[i] = base::hashName(entries[i]->channel());
    store_.channels().prefetch(hashes[i]);
  }
  std::array<const StoredLog*, kMost> logs;
  std::size_t found = 0;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const StoredLog* log = store_.channels().find(hashes[i]);
    if (log == nullptr) continue;
    base::prefetch(logs[found++] = log);
    store_.publisherIds().prefetch(log, *entries[i]);
  }
  std::size_t full = 0;
  for (const StoredLog* log : std::span(logs).first(found)) {
    __builtin_prefetch(static_cast<const void*>(log->slot(log->size())));
    __builtin_prefetch(&log->extra().views);
    if (log->idle.older != nullptr) __builtin_prefetch(&log->idle.older->idle);
    if (log->idle.newer != nullptr) __builtin_prefetch(&log->idle.newer->idle);
    const Policy& policy = policies_.of(*log);
    if (log->size() > 0 && (log->size() >= policy.events || log->bytes() + entries[0]->footprint() > policy.bytes))
      logs[full++] = log;
  }
  fetchOldest(std::span(logs).first(full));
}

void Lookahead::beforeDrop(const Entry& entry) {
  if (entry.position() <= fetched_ || !pays()) return;
  std::array<const StoredLog*, kMost> logs;
  std::size_t count = 0;
  for (const Entry* next = &entry; next != nullptr && count < kMost; next = Store::next(*next)) {
    base::prefetch(logs[count++] = &Store::logOf(*next));
    fetched_ = next->position();
  }
  fetchOldest(std::span(logs).first(count));
}

/// Prefetches the memory needed to evict the oldest entry of each log.
void Lookahead::fetchOldest(std::span<const StoredLog* const> logs) const {
  for (const StoredLog* log : logs) {
    __builtin_prefetch(static_cast<const void*>(log->slot(0)));
    base::prefetch(&log->extra());
  }
  for (const StoredLog* log : logs) {
    base::prefetch(log->at(0));
    __builtin_prefetch(log->extra().lost.list().data());
  }
  for (const StoredLog* log : logs) {
    const Entry& oldest = *log->at(0);
    __builtin_prefetch(Store::previous(oldest));
    __builtin_prefetch(Store::next(oldest));
    // Prefetch the end of the entry. It holds the publisher's ID, and is next to the header of the following heap
    // block, which `free` reads.
    __builtin_prefetch(reinterpret_cast<const char*>(&oldest) + oldest.footprint());
  }
  for (const StoredLog* log : logs) store_.publisherIds().prefetch(log, *log->at(0));
}

}  // namespace sse::channel
