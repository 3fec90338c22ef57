#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace sse::memory {

/// What a node gives up as its memory fills. Each level includes those before it. The numbers are the values of the
/// metric `sse_memory_pressure`.
enum class Pressure : std::uint8_t {
  None,
  RejectStreams,
  CloseStalled,
  EvictHistory,
  RejectState,
  /// The last resort, for growth that the node cannot reject, such as values that another node has accepted. Closing
  /// some streams is then better than being killed with all of them.
  MoveStreams,
};

/// Returns the usage at which `level` begins, in percent of the limit.
constexpr std::size_t thresholdOf(Pressure level) {
  constexpr std::array<std::size_t, 6> kPercent{0, 83, 86, 88, 91, 96};
  return kPercent.at(static_cast<std::size_t>(level));
}

/// A level ends this many percent below its threshold.
inline constexpr std::size_t kHysteresis = 1;

constexpr std::size_t percentOf(std::size_t bytes, std::size_t percent) { return bytes / 100 * percent; }

/// Returns the level for a usage of `used` bytes, of which `queued` are in the kernel's socket queues. Those do not
/// count from EvictHistory on, because they drain or are closed within seconds, whereas evicted history is gone.
constexpr Pressure pressureAt(std::size_t limit, std::size_t used, std::size_t queued, Pressure current) {
  using enum Pressure;
  for (const Pressure level : {MoveStreams, RejectState, EvictHistory, CloseStalled, RejectStreams}) {
    const std::size_t counted = level >= EvictHistory ? used - queued : used;
    if (counted >= percentOf(limit, thresholdOf(level) - (current >= level ? kHysteresis : 0))) return level;
  }
  return None;
}

}  // namespace sse::memory
