#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/tag.h"
#include "net/address.h"

namespace sse::net {

/// Remembers the addresses whose latest connection was a publisher, a health probe or a peer, so that their next
/// connections need not wait behind a crowd of subscribers. It is only a hint: the table has a fixed size, an address
/// replaces any other with the same index, and concurrent updates can be lost. Owned by an Admission. [any]
class BackendAddresses {
 public:
  /// A load balancer's health checks come from the same address as its crowd, so each `add` covers only this many
  /// connections. It is enough for a backend to fill a connection pool.
  static constexpr std::uint64_t kCredit = 63;

  void add(const Address& address) {
    const auto key = keyOf(address);
    cellOf(key).store(key | kCredit, std::memory_order_relaxed);
  }

  void remove(const Address& address) {
    const auto key = keyOf(address);
    if (creditOf(key) > 0) cellOf(key).store(0, std::memory_order_relaxed);
  }

  /// Returns true if a new connection from `address` counts as a backend's, and uses up one of its credits.
  [[nodiscard]] bool take(const Address& address) {
    const auto key = keyOf(address);
    const auto credit = creditOf(key);
    if (credit > 0) cellOf(key).store(key | (credit - 1), std::memory_order_relaxed);
    return credit > 0;
  }

 private:
  static constexpr std::size_t kSize = 4096;

  /// A cell holds a key, with the credit in its low bits.
  static std::uint64_t keyOf(const Address& address) {
    return base::hashName({address.data(), address.size()}) * (kCredit + 1);
  }
  std::atomic<std::uint64_t>& cellOf(std::uint64_t key) { return cells_[key / (kCredit + 1) % kSize]; }
  std::uint64_t creditOf(std::uint64_t key) {
    const auto cell = cellOf(key).load(std::memory_order_relaxed);
    return (cell & ~kCredit) == key ? cell & kCredit : 0;
  }

  std::array<std::atomic<std::uint64_t>, kSize> cells_{};
};

}  // namespace sse::net
