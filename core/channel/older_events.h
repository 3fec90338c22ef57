#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "channel/entry.h"
#include "channel/reading.h"
#include "channel/requester.h"

namespace sse::channel {

/// Reads events that are no longer in this node's memory from the transport's event log. It exists only with a
/// persistent transport. Owned by the running node, and outlives the loops.
class OlderEvents {
 public:
  virtual ~OlderEvents() = default;

  struct Wanted {
    std::vector<std::string> channels;  ///< broadcasts are always included
    std::uint64_t after = 0;            ///< the stream's current position
    std::uint64_t until = 0;            ///< the journal has everything after this position
    Requester requester = {};
  };
  struct Page {
    std::vector<channel::EntryRef> entries = {};  ///< in the order of positions
    std::uint64_t upto = 0;                       ///< the page has everything up to this position
    std::uint64_t lost = 0;                       ///< events up to this position are lost; 0 if nothing is missing
    bool failed = false;                          ///< the log cannot be read now
    /// With a pattern: the deletions of matching channels in this page, each with its channel. The log does not say
    /// where their events were, so a range covers all numbers that the page lacks before the deletion.
    std::vector<std::pair<std::string, DeletedRange>> deleted = {};
    /// With a pattern: the first position at which the log may have left out a deleted event, or 0 if there is none.
    std::uint64_t first_missing = 0;
    /// While any copy of this exists, the page's memory is not available for further reads. So do not keep a page.
    std::shared_ptr<void> charge = {};
  };
  /// Reads the first page of the requested events. Calls `done` once, on any thread. [any]
  virtual void read(Wanted wanted, std::function<void(Page)> done) = 0;
};

}  // namespace sse::channel
