#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <unordered_map>

#include "auth/webhook/answer.h"
#include "auth/webhook/question.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::webhook {

/// Answers that the endpoint said may be remembered. Bounded: the one that would end first goes first, so a look-up
/// changes nothing and loops look up side by side. Thread-safe: by parts, each with a lock of its own that is held for
/// a look-up only. [any]
class AnswerCache {
 public:
  AnswerCache(std::size_t most, Gauge& entries) : most_per_part_((most + kParts - 1) / kParts), entries_(entries) {}
  AnswerCache(const AnswerCache&) = delete;
  AnswerCache& operator=(const AnswerCache&) = delete;

  /// Nullptr where it is not known, or no longer.
  std::shared_ptr<const Answer> find(const Key& key, Clock::time_point now) const {
    const Part& part = parts_[partOf(key)];
    const std::shared_lock lock(part.mutex);
    const auto found = part.known.find(key);
    if (found == part.known.end() || found->second.end->first <= now) return nullptr;
    return found->second.answer;
  }

  /// Remembers `answer` until `until`, in place of what was known by that key.
  void add(const Key& key, std::shared_ptr<const Answer> answer, Clock::time_point until) {
    if (most_per_part_ == 0) return;
    Part& part = parts_[partOf(key)];
    const std::unique_lock lock(part.mutex);
    if (part.closed) return;
    if (const auto found = part.known.find(key); found != part.known.end()) erase(part, found->second.end);
    part.bytes += bytesOf(*answer);
    part.known[key] = {std::move(answer), part.ends.emplace(until, key)};
    entries_.add(1);
    evictExcess(part);
  }

  /// Evicts what exceeds `bytes`. Each part keeps one entry, however large that is.
  void limitBytes(std::size_t bytes) {
    for (auto& part : parts_) {
      const std::unique_lock lock(part.mutex);
      part.max_bytes = bytes / kParts;
      evictExcess(part);
    }
  }

  /// Forgets everything, and remembers nothing from now on.
  void close() {
    for (auto& part : parts_) {
      const std::unique_lock lock(part.mutex);
      part.closed = true;
      entries_.add(-static_cast<std::int64_t>(part.known.size()));
      part.known.clear();
      part.ends.clear();
    }
  }

 private:
  static constexpr std::size_t kParts = 16;

  using Ends = std::multimap<Clock::time_point, Key>;
  struct Entry {
    std::shared_ptr<const Answer> answer;
    Ends::iterator end;
  };
  struct alignas(64) Part {
    mutable std::shared_mutex mutex;
    Ends ends;
    std::unordered_map<Key, Entry, KeyHash> known;
    std::size_t bytes = 0;
    std::size_t max_bytes = SIZE_MAX;
    bool closed = false;
  };

  static std::size_t partOf(const Key& key) { return key.back() & (kParts - 1); }

  /// Estimates the memory of an entry.
  static std::size_t bytesOf(const Answer& answer) {
    constexpr std::size_t kOverhead = 256;  // the nodes of both maps, and the allocator's headers
    return kOverhead + sizeof(Answer) + answer.identity.size() + answer.reason.size() + answer.rights.heapBytes();
  }

  void erase(Part& part, Ends::iterator end) {
    const auto found = part.known.find(end->second);
    part.bytes -= bytesOf(*found->second.answer);
    part.known.erase(found);
    part.ends.erase(end);
    entries_.add(-1);
  }

  void evictExcess(Part& part) {
    while (part.known.size() > 1 && (part.known.size() > most_per_part_ || part.bytes > part.max_bytes)) {
      erase(part, part.ends.begin());
    }
  }

  const std::size_t most_per_part_;
  Gauge& entries_;
  std::array<Part, kParts> parts_;
};

}  // namespace sse::webhook
