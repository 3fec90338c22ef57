#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "auth/jwt/claims.h"
#include "sse/metrics.h"

namespace sse::jwt {

/// Caches verified tokens, so that each signature is computed once. Invalid tokens are not cached, so only holders of
/// valid ones can evict others. It has limits on entries and bytes, and evicts the least recently used token. Owned by
/// the plugin and shared by all loops; each of its parts has its own lock. [any]
class GrantCache {
 public:
  GrantCache(std::size_t max_entries, Gauge& entries)
      : max_entries_per_part_((max_entries + kParts - 1) / kParts), entries_(entries) {}

  /// Returns nullptr if the token is not cached. A newer `epoch` of the keys discards the entries of older ones.
  std::shared_ptr<const Grant> find(std::string_view token, std::uint64_t epoch);
  void add(std::string_view token, std::uint64_t epoch, std::shared_ptr<const Grant> grant);
  /// Evicts what exceeds `bytes`. Each part keeps its newest token, however large that is.
  void limitBytes(std::size_t bytes);

 private:
  static constexpr std::size_t kParts = 16;

  /// Hashes only the last bytes. In a valid token, they belong to the signature, and are as random as any hash.
  struct TailHash {
    std::size_t operator()(std::string_view token) const;
  };
  struct Entry {
    std::string token;
    std::shared_ptr<const Grant> grant;
    std::size_t bytes = 0;
  };
  struct alignas(64) Part {
    std::mutex mutex;
    std::uint64_t epoch = 0;
    std::size_t bytes = 0;
    std::size_t max_bytes = SIZE_MAX;
    std::list<Entry> by_use;                                                           ///< newest first
    std::unordered_map<std::string_view, std::list<Entry>::iterator, TailHash> known;  ///< keys refer to `by_use`
  };

  Part& partOf(std::string_view token);
  void advance(Part& part, std::uint64_t epoch);
  void evictExcess(Part& part);

  const std::size_t max_entries_per_part_;
  Gauge& entries_;
  std::array<Part, kParts> parts_;
};

}  // namespace sse::jwt
