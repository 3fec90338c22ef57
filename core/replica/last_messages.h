#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "channel/older_events.h"

namespace sse::replica {

/// Finds where the last N messages of all channels start in the event log. Its pending read owns it.
///
/// Transports cannot count these messages: their indexes are per channel, and they treat joins and leaves as ordinary
/// events. They also read only forwards, so this class reads the newest range of positions, and then earlier ones.
/// Positions can be sparse, so the ranges grow, and a range that turns out to hold too many events is halved.
class LastMessages : public std::enable_shared_from_this<LastMessages> {
 public:
  using Page = channel::OlderEvents::Page;
  /// Reads the first page of all events between two positions. It calls `done` later, on the control thread.
  using Read = std::function<void(std::uint64_t after, std::uint64_t until, std::function<void(const Page&)> done)>;
  /// Receives the position before the first message, or nullopt if a read has failed.
  using Done = std::function<void(std::optional<std::uint64_t> position)>;

  static constexpr std::size_t kMaxCount = 100'000;
  /// After this many pages, the search ends with the messages that it has found.
  static constexpr std::size_t kMaxPages = 1'024;

  /// `base` is the position before the log's first event.
  LastMessages(std::uint64_t base, Read read, Done done)
      : floor_(base), read_(std::move(read)), done_(std::move(done)) {}

  /// Starts the search for the last `count` messages up to `head`. Call it once. [any]
  void find(std::size_t count, std::uint64_t head);

 private:
  static constexpr std::uint64_t kMinRangeSize = 16;
  static constexpr std::uint64_t kRangeGrowth = 4;
  static constexpr std::uint64_t kMaxPagesPerRange = 16;

  struct Range {
    std::uint64_t after = 0;
    std::uint64_t until = 0;
    std::deque<std::uint64_t> messages = {};  ///< positions of the newest messages; at most `missing_`
  };

  void startRange(std::uint64_t until, std::uint64_t size);
  void readAfter(std::uint64_t position);
  void onPage(const Page& page);
  /// Returns true if the rest of the range would take too many pages like this one.
  [[nodiscard]] bool isRangeTooLarge(const Page& page) const;
  void finishRange();

  std::uint64_t floor_;  ///< the log has no events up to this position
  const Read read_;
  const Done done_;
  std::size_t missing_ = 0;  ///< messages still needed, from the current range and earlier ones
  std::size_t pages_ = 0;
  std::optional<std::uint64_t> dense_at_;  ///< where a range was last found to be too large
  Range range_;
};

}  // namespace sse::replica
