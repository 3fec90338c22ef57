#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "channel/runs/log_rules.h"
#include "sse/event.h"

namespace sse::channel {

/// The holes that have been read from one epoch of an event log. A *hole* is the entry with which the log reports that
/// it may have lost events. A *bounded* hole also names its *survivor*, the last event that was not lost (see
/// sse/log_status.h). For example, hole 1,000,042 with the survivor 40 means that any event from 41 to 1,000,041 is
/// lost.
///
/// All arguments and results are event numbers, not journal positions. A copyable value without locking.
class LogHoles {
 public:
  /// Beyond this number of bounded holes, the oldest is treated as unbounded, which can only cause additional gaps.
  static constexpr std::size_t kMaxBounded = 1024;

  /// Records an EventKind::Hole. Holes may be added in any order, and more than once.
  void add(const EventView& hole);
  void add(const LogHoles& others);
  /// Forgets the holes after `survivor`, because the log has lost them too.
  void dropAfter(std::uint64_t survivor);

  [[nodiscard]] std::size_t boundedCount() const { return survivors_.size(); }
  /// These return 0 if there is no such hole.
  [[nodiscard]] std::uint64_t newest() const;
  [[nodiscard]] std::uint64_t newestUnbounded() const { return newest_unbounded_; }
  /// Returns the bounded hole that reports the event `number` as lost, if there is one.
  [[nodiscard]] std::optional<std::uint64_t> covering(std::uint64_t number) const;
  /// Describes what may have been lost before `mark`, which is the next mark of `run`.
  [[nodiscard]] PriorLoss before(const Mark& mark, const Stamped& stamped, const Run& run) const;

 private:
  void addBounded(std::uint64_t hole, std::uint64_t survivor);

  std::map<std::uint64_t, std::uint64_t> survivors_;  ///< by the number of their hole
  std::uint64_t newest_unbounded_ = 0;
};

}  // namespace sse::channel
