#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"

namespace sse::channel {

/// Summarizes the events that were added to a run with `POST`. Unlike chunks, they have no byte offsets that would
/// reveal a missing one. With the relay, a `done` End therefore carries the summary of its node. Other nodes wait for
/// the events in `newest` (see Arrivals), and send a gap if their run still has fewer than `count` (see RelayRules).
///
/// Nodes do not wait for the count, because they may never reach it: an event that is published while a run begins can
/// belong to that run on some nodes only. A copyable value without locking.
struct PostedEvents {
  static constexpr std::size_t kMaxEpochs = 16;

  std::uint64_t count = 0;
  std::vector<Identity> newest;  ///< the newest event of each of the last kMaxEpochs epochs that posted one

  void add(const Identity& event);
  /// Returns the value for WriterMark::posted.
  [[nodiscard]] std::string encode() const;
  /// Reverses `encode`. An incomplete field at the end is ignored.
  [[nodiscard]] static PostedEvents decode(std::string_view bytes);
};

}  // namespace sse::channel
