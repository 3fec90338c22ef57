#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"

namespace sse::channel {

/// Remembers for two minutes which event a publish with an Idempotency-Key has become, so that a repeat is not
/// published again. A key has 24 opaque bytes: 16 stand for channel, publisher and key, and 8 for the content. Beyond
/// kMaxKeys the oldest are forgotten. Keys of inputs are counted apart, so that they push out none of HTTP publishers.
/// The newest kLastingInputKeys of them stay for good: an input repeats its last events after an outage of any length.
/// Owned by the journal, under its lock.
class IdempotencyIndex {
 public:
  static constexpr std::size_t kScope = 16;
  static constexpr std::size_t kSize = kIdempotencyKeySize;
  static constexpr std::int64_t kLifeUs = 120'000'000;
  static constexpr std::size_t kMaxKeys = 200'000;
  static constexpr std::size_t kLastingInputKeys = 20'000;

  IdempotencyIndex() = default;
  IdempotencyIndex(const IdempotencyIndex&) = delete;
  IdempotencyIndex& operator=(const IdempotencyIndex&) = delete;

  struct Known {
    Identity identity;
    bool same_content = false;
    std::uint64_t position = 0;
  };
  /// What became of an earlier publish with the same key.
  [[nodiscard]] std::optional<Known> find(std::string_view key, std::int64_t now_us) const;
  /// `position` is the event's position in this node's journal.
  void remember(std::string_view key, const Identity& identity, std::int64_t now_us, std::uint64_t position = 0);
  /// Keeps fewer than kMaxKeys if they would need more than `bytes`.
  void limitMemory(std::size_t bytes) {
    constexpr std::size_t kBytesPerKey = sizeof(Record) + 4 * sizeof(Slot);
    max_keys_ = std::clamp<std::size_t>(bytes / kBytesPerKey, 1, kMaxKeys);
  }
  /// Forgets the keys that have expired or exceed the limit, and frees their memory. `remember` does so too, but
  /// keeps the table's size.
  void sweep(std::int64_t now_us);
  /// How many keys were forgotten before they expired.
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }
  [[nodiscard]] std::size_t memoryUsage() const { return size() * sizeof(Record) + slots_.size() * sizeof(Slot); }
  /// Loads what `find` needs for this key into the CPU's cache.
  void prefetch(std::string_view key) const;

 private:
  struct Record {
    Identity identity;
    std::uint64_t position;
    std::int64_t until;
    std::uint64_t hash;  ///< of the key's first kScope bytes
    std::array<char, kSize> bytes;
    std::uint8_t size;
    [[nodiscard]] std::string_view key() const { return {bytes.data(), size}; }
  };
  struct Slot {
    std::uint64_t hash = 0;
    const Record* record = nullptr;  ///< null: the slot is free
  };
  using Order = std::deque<Record>;
  static constexpr std::size_t kMinSlots = 16;

  /// Returns the index of the slot that has this key, or else of the free slot where it belongs.
  [[nodiscard]] std::size_t slotOf(std::string_view key, std::uint64_t hash) const;
  [[nodiscard]] std::size_t size() const { return of_inputs_.size() + of_publishers_.size(); }
  void rehash(std::size_t slots);
  /// Removes expired keys, and the oldest beyond `max_keys`.
  void expire(Order& order, std::size_t max_keys, std::int64_t now_us);
  void erase(const Record& record);

  /// A hash table of the newest record of each key, with linear probing. Its size is a power of two, and at most half
  /// of it is used. Every publish with a key adds one record and removes another, which must not need allocations.
  std::vector<Slot> slots_ = std::vector<Slot>(kMinSlots);
  Order of_publishers_;
  Order of_inputs_;
  std::size_t max_keys_ = kMaxKeys;
  std::uint64_t evicted_ = 0;
};

/// The 24 bytes for a publish. [any]
std::string idempotencyKey(std::string_view channel, std::string_view publisher, std::string_view key,
                           std::string_view content);
/// The same for an event of the input plugin `owner`. They begin with kInputKey. [any]
std::string inputKey(std::string_view owner, std::string_view key, std::string_view content);

}  // namespace sse::channel
