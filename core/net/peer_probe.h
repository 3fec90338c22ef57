#pragma once

#include <cstdint>

namespace sse::net {

/// Detects a dead TCP peer by checking whether it acknowledges new data. Create a probe, send something, and call
/// `isGone` after at least kSilenceMs. The probe does not store the file descriptor.
class PeerProbe {
 public:
  static constexpr std::uint32_t kSilenceMs = 1'500;

  explicit PeerProbe(int fd);

  /// Returns true if data is in flight, nothing sent since the probe was created has been acknowledged, and no ACK at
  /// all has arrived for kSilenceMs. A slow connection, or a client that has paused reading, is therefore not reported
  /// as dead. [any]
  [[nodiscard]] bool isGone(int fd) const;

 private:
  std::uint64_t sent_;  ///< bytes sent before the probe was created
};

}  // namespace sse::net
