#pragma once

#include <functional>
#include <set>
#include <vector>

#include "sse/bus.h"
#include "sse/event.h"
#include "sse/loop.h"

namespace sse::presence {

/// Tracks which linked peers have not sent their first list of clients yet. A starting node is not ready until all
/// lists have arrived. A peer sends its list after its events, and a first list causes no join events, so a stream that
/// opened before the list arrived would never learn of its clients. Transports with a shared server use Exchange
/// instead.
///
/// Owned by the node until it is ready; lives on the control thread.
class FirstLists {
 public:
  /// How long a node that is otherwise ready waits for the lists. Versions without presence never send one.
  static constexpr Duration kTimeout{1'000};

  /// Calls `changed` when an awaited list arrives, and at the timeout. Construct it after Presence, so that Presence
  /// has already stored a list when `changed` reports its arrival.
  FirstLists(Bus& bus, Loop& control, std::function<void()> changed);

  /// Whether the node still has to wait. Call it only when nothing else delays the start: the timeout runs from the
  /// first call that returns true, because a peer sends no list until this node has copied the history.
  [[nodiscard]] bool delaysStart();

 private:
  Loop& control_;
  std::function<void()> changed_;
  std::set<Tag> awaited_;
  std::set<Tag> arrived_;  ///< peers whose list has arrived; a repeated LinkChanged must not restart the wait for them
  Registration timeout_;
  bool timed_out_ = false;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::presence
