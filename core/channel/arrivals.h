#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "channel/journal.h"

namespace sse::channel {

/// Takes what peers send into the journal, and sorts it into news and late history.
///
/// Example: node b starts at 12:00, finds nobody, and serves. At 12:05 it meets a, which has events of 11:58 and 12:03.
/// The event of 12:03 is news: every subscriber of b gets it. The event of 11:58 is late history. No live stream is
/// shown it, as it is older than the stream. A client that came with an id is told a `gap`.
///
/// Rules:
/// - An event is late if it is older than this process, and no peer has finished sending its epoch yet.
/// - Nothing is late before the node serves.
/// - Late history is held back, and added in one step together with its gaps. So a channel gets one `gap`, and no
///   client gets an id beyond the late events before its `gap`.
/// - It is added when a peer has sent all, or news of the same epoch comes, or what is held fills a quarter of
/// history.budget.
///
/// It also keeps the pieces of a writer in order that has moved from node a to node b. Its first mark at b names the
/// newest piece that b had of the channel (WriterMark::after). If that has not come here yet, the mark waits for it,
/// and so do all later events of b. After kLongestWaitUs the channel's readers are told a `gap` instead.
/// Events from an event log never wait, because the log has ordered them.
///
/// Owned by the node's replica; lives on the control thread.
class Arrivals {
 public:
  /// `started_us`: when this process began, by the journal's clock.
  Arrivals(Journal& journal, std::int64_t started_us) : journal_(journal), started_us_(started_us) {}

  struct Taken {
    std::size_t repeated = 0;  ///< events that were here already
    std::size_t gaps = 0;      ///< lost ranges that live readers are told
  };
  /// Takes lost ranges, then events. `serving`: there may be readers.
  Taken take(std::span<const Loss> losses, std::span<const EventView> events, bool serving, std::int64_t now_us);
  /// A peer has sent everything up to `reached`. Adds what is held back.
  void caught(const std::vector<Identity>& reached, std::int64_t now_us);
  /// Adds the events that have waited too long. Call it several times a second.
  Taken tick(bool serving, std::int64_t now_us);
  /// Calls `done` as soon as no event waits for an earlier one, or at `deadline_us`.
  void whenInOrder(std::function<void()> done, std::int64_t deadline_us);
  /// Events that wait for an earlier one.
  [[nodiscard]] std::size_t waiting() const;

  static constexpr std::int64_t kLongestWaitUs = 5'000'000;

 private:
  /// Events of one epoch, of which the first has a mark whose event has not come.
  struct Line {
    Identity awaited;
    std::int64_t until_us = 0;
    std::vector<EntryRef> entries = {};
    std::vector<std::int64_t> came_us = {};  ///< by entry: they grow older while they wait
    std::size_t bytes = 0;
    std::uint64_t reached = 0;  ///< a peer has sent all up to this number meanwhile
  };
  struct Turn {
    bool serving = false;
    std::int64_t now_us = 0;
    Taken taken = {};
  };
  void lineUp(std::span<const EventView> events, Turn& turn);
  void pass(std::span<const EventView> events, Turn& turn);
  void passLines(Turn& turn);
  [[nodiscard]] bool hasCome(const Identity& event) const;
  /// Gives each run of news among `items` to `add`, and holds the others.
  template <typename Item, typename Add>
  void sort(std::span<const Item> items, bool serving, std::int64_t now_us, const Add& add);
  void release(std::int64_t now_us);

  Journal& journal_;
  const std::int64_t started_us_;
  VersionVector followed_;  ///< epochs that a peer has finished sending
  std::vector<EntryRef> held_;
  VersionVector held_epochs_;
  std::size_t held_bytes_ = 0;
  std::map<Tag, Line> lines_;
  std::multimap<std::int64_t, std::function<void()>> held_calls_;  ///< of `whenInOrder`, by deadline
};

}  // namespace sse::channel
