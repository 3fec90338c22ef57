#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "channel/journal.h"
#include "replica/log_pages.h"
#include "sse/bus.h"
#include "sse/loop.h"

namespace sse::replica {

/// Lets requests wait until the journal has every event that the event log had when they arrived. Only one query for
/// the log's newest position is in flight at a time, and all requests that arrive during it share the next one. Owned
/// by OrderedLog. [control]
class CatchUps {
 public:
  using Done = std::function<void(bool current)>;
  CatchUps(const channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control);

  /// Calls `done` once: with true when the journal has caught up, or with false if the log cannot be queried or the
  /// journal does not catch up within LogPages::kCatchUpTimeout of the query.
  void add(Done done);

 private:
  void begin();
  void checkProgress();
  void end(bool current);

  const channel::Journal& journal_;
  LogPages& pages_;
  Loop& control_;
  std::vector<Done> round_;  ///< callers that are served by the current query
  std::vector<Done> next_;
  std::optional<std::uint64_t> awaited_;  ///< the position that the journal must reach
  Registration timer_;
  const Registration on_events_;
};

}  // namespace sse::replica
