#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "channel/journal.h"

namespace sse::channel {

/// Adds events from peers to the journal, classifying each as a live event or as *late history*.
///
/// For example, node b starts at 12:00, finds no peers, and begins to serve. At 12:05 it connects to node a, which has
/// events from 11:58 and 12:03. The event from 12:03 is live, so b's subscribers receive it. The event from 11:58 is
/// late history. It is older than all open streams, so none receives it. A client that resumed from an ID gets a `gap`.
///
/// Rules:
/// - An event is late if it is older than this process, and no peer has finished sending its epoch yet.
/// - No event is late before the node begins to serve.
/// - Late history is buffered, then added in one step together with its gaps. Each channel therefore gets one `gap`,
///   and no client receives an ID beyond the late events before that `gap`.
/// - The buffer is flushed when a peer has sent everything, when a live event of the same epoch arrives, or when the
///   buffer exceeds a quarter of `history.budget`.
///
/// This class also keeps a run's chunks in order when its writer moves from node a to node b. The writer's first mark
/// on b names the channel's newest chunk that b had (WriterMark::after). Until that chunk arrives here, the mark and
/// all later events from b wait. After kLongestWaitUs, the channel's readers receive a `gap` instead. Events from an
/// event log never wait, because the log has ordered them. A `done` End also waits for the events that were posted to
/// its run (PostedEvents). Waits overlap, so no event waits for longer than kLongestWaitUs.
///
/// Owned by the node's replica, and used on the control thread.
class Arrivals {
 public:
  /// `started_us` is the start time of this process on the journal's clock.
  Arrivals(Journal& journal, std::int64_t started_us) : journal_(journal), started_us_(started_us) {}

  struct Taken {
    std::size_t repeated = 0;  ///< number of duplicate events
    std::size_t gaps = 0;      ///< number of lost ranges reported to live readers
  };
  /// Processes the lost ranges, then the events. `serving` is true if the node may have readers.
  Taken take(std::span<const Loss> losses, std::span<const EventView> events, bool serving, std::int64_t now_us);
  /// Records that a peer has sent everything up to `reached`, and flushes the buffered late history.
  void caught(const std::vector<Identity>& reached, std::int64_t now_us);
  /// Adds the events that have waited too long. Call it several times a second.
  Taken tick(bool serving, std::int64_t now_us);
  /// Calls `done` as soon as no event waits for an earlier one, or at `deadline_us`.
  void whenInOrder(std::function<void()> done, std::int64_t deadline_us);
  /// Returns the number of events that are waiting for an earlier event.
  [[nodiscard]] std::size_t waiting() const;

  static constexpr std::int64_t kLongestWaitUs = 5'000'000;

 private:
  /// A queue of events from one epoch. The first has a mark whose predecessor, `awaited`, has not arrived.
  struct Line {
    Identity awaited;
    std::deque<EntryRef> entries = {};
    std::deque<std::int64_t> came_us = {};  ///< arrival time of each entry, at which its wait begins
    std::size_t bytes = 0;
    std::uint64_t reached = 0;  ///< highest number passed to `caught` while the queue was waiting
  };
  struct Turn {
    bool serving = false;
    std::int64_t now_us = 0;
    Taken taken = {};
  };
  void lineUp(std::span<const EventView> events, Turn& turn);
  void pass(std::span<const EventView> events, Turn& turn);
  void passLines(Turn& turn);
  [[nodiscard]] std::map<Tag, Line>::iterator findDueLine(std::int64_t now_us);
  void advance(Line& line, Turn& turn);
  [[nodiscard]] bool hasCome(const Identity& event) const;
  /// Returns an event of another epoch that must precede `event` and has not arrived, if there is one.
  [[nodiscard]] std::optional<Identity> missingBefore(const EventView& event) const;
  /// Passes each series of consecutive live items to `add`, and buffers the late ones.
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
  std::multimap<std::int64_t, std::function<void()>> held_calls_;  ///< `whenInOrder` callbacks, by deadline
};

}  // namespace sse::channel
