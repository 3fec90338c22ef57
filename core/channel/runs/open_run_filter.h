#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/tag.h"

namespace sse::channel {

/// A counting Bloom filter of the channels that have an open run. With it, most publishes can rule out an open run
/// without taking the journal's lock. Owned by the journal. [any]
class OpenRunFilter {
 public:
  /// Records that a run has opened or closed. The two must alternate for each channel.
  void update(std::string_view channel, bool is_open) { counts_[slotOf(channel)] += is_open ? 1 : -1; }
  /// Returns false only if the channel has no open run.
  [[nodiscard]] bool mayContain(std::string_view channel) const { return counts_[slotOf(channel)].load() != 0; }

 private:
  static constexpr std::size_t kSlots = 8192;

  [[nodiscard]] static std::size_t slotOf(std::string_view channel) { return base::hashName(channel) % kSlots; }

  std::array<std::atomic<std::int32_t>, kSlots> counts_{};
};

}  // namespace sse::channel
