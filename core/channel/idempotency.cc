#include "channel/idempotency.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/digest.h"
#include "base/prefetch.h"
#include "base/tag.h"

namespace sse::channel {
namespace {

/// A peer may send fewer bytes than a key has.
std::string_view contentOf(std::string_view key) { return key.substr(std::min(key.size(), IdempotencyIndex::kScope)); }

std::string_view keyScopeOf(std::string_view key) { return key.substr(0, IdempotencyIndex::kScope); }

}  // namespace

std::size_t IdempotencyIndex::slotOf(std::string_view key, std::uint64_t hash) const {
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t i = hash & mask;; i = (i + 1) & mask) {
    const Slot& slot = slots_[i];
    if (slot.record == nullptr || (slot.hash == hash && keyScopeOf(slot.record->key()) == keyScopeOf(key))) return i;
  }
}

std::optional<IdempotencyIndex::Known> IdempotencyIndex::find(std::string_view key, std::int64_t now_us) const {
  const Record* record = slots_[slotOf(key, base::hashName(keyScopeOf(key)))].record;
  if (record == nullptr) return std::nullopt;
  const bool same_content = contentOf(record->key()) == contentOf(key);
  const bool lasts = same_content && key.starts_with(kInputKey);
  if (record->until <= now_us && !lasts) return std::nullopt;
  return Known{record->identity, same_content, record->position};
}

void IdempotencyIndex::remember(std::string_view key, const Identity& identity, std::int64_t now_us,
                                std::uint64_t position) {
  auto& order = key.starts_with(kInputKey) ? of_inputs_ : of_publishers_;
  expire(order, max_keys_ - 1, now_us);
  if (2 * size() >= slots_.size()) rehash(2 * slots_.size());
  Record record{identity, position, now_us + kLifeUs, base::hashName(keyScopeOf(key)), {}, 0};
  record.size = static_cast<std::uint8_t>(key.copy(record.bytes.data(), kSize));
  order.push_back(record);
  slots_[slotOf(key, record.hash)] = {record.hash, &order.back()};
}

void IdempotencyIndex::prefetch(std::string_view key) const {
  base::prefetch(&slots_[base::hashName(keyScopeOf(key)) & (slots_.size() - 1)]);
}

void IdempotencyIndex::sweep(std::int64_t now_us) {
  expire(of_publishers_, max_keys_, now_us);
  expire(of_inputs_, max_keys_, now_us);
  const std::size_t needed = std::max(kMinSlots, std::bit_ceil(2 * size() + 1));
  if (slots_.size() > 2 * needed) rehash(needed);
}

void IdempotencyIndex::rehash(std::size_t slots) {
  const auto old = std::exchange(slots_, std::vector<Slot>(slots));
  for (const Slot& slot : old) {
    if (slot.record != nullptr) slots_[slotOf(slot.record->key(), slot.hash)] = slot;
  }
}

void IdempotencyIndex::expire(Order& order, std::size_t max_keys, std::int64_t now_us) {
  constexpr std::size_t kAhead = 8;
  const std::size_t lasting = &order == &of_inputs_ ? kLastingInputKeys : 0;
  while (order.size() > lasting && (order.front().until <= now_us || order.size() > max_keys)) {
    if (order.front().until > now_us) ++evicted_;
    if (order.size() > kAhead) base::prefetch(&slots_[order[kAhead].hash & (slots_.size() - 1)]);
    erase(order.front());
    order.pop_front();
  }
}

void IdempotencyIndex::erase(const Record& record) {
  std::size_t hole = slotOf(record.key(), record.hash);
  if (slots_[hole].record != &record) return;  // the key has a newer record
  // A search stops at a free slot, so every slot whose search passes the hole moves into it.
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t i = (hole + 1) & mask; slots_[i].record != nullptr; i = (i + 1) & mask) {
    if (((i - slots_[i].hash) & mask) >= ((i - hole) & mask)) slots_[std::exchange(hole, i)] = slots_[i];
  }
  slots_[hole] = {};
}

std::string idempotencyKey(std::string_view channel, std::string_view publisher, std::string_view key,
                           std::string_view content) {
  constexpr std::size_t kLengths = 24;
  std::string scope;
  scope.reserve(channel.size() + publisher.size() + key.size() + kLengths);
  for (const auto part : {channel, publisher, key}) {
    scope += std::to_string(part.size());
    scope += ':';
    scope += part;
  }
  // Who could find another publisher's key would have events of that one taken for repeats. A content that is taken for
  // another harms its own publisher alone.
  const auto digest = base::sha256(scope);
  const std::uint64_t hash = base::stableHash(content, 1);
  scope.assign(digest.data(), IdempotencyIndex::kScope).append(reinterpret_cast<const char*>(&hash), sizeof hash);
  return scope;
}

std::string inputKey(std::string_view owner, std::string_view key, std::string_view content) {
  auto bytes = idempotencyKey({}, owner, key, content);
  kInputKey.copy(bytes.data(), kInputKey.size());
  return bytes;
}

}  // namespace sse::channel
