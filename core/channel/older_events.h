#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "channel/entry.h"

namespace sse::channel {

/// Events that have left this node's memory, in the log that a transport keeps for all nodes. Exists only with such a
/// transport. Owned by the running node, outlives the loops.
class OlderEvents {
 public:
  virtual ~OlderEvents() = default;

  struct Wanted {
    std::vector<std::string> channels;  ///< events to all channels are wanted, too
    std::uint64_t after = 0;            ///< the position where the stream stands
    std::uint64_t until = 0;            ///< the journal has everything after this position
  };
  struct Page {
    std::vector<channel::EntryRef> entries = {};  ///< in the order of positions
    std::uint64_t upto = 0;                       ///< the page has everything up to this position
    std::uint64_t lost = 0;                       ///< the log has lost events up to this position; 0: none were wanted
    bool failed = false;                          ///< the log cannot be read now
  };
  /// Reads the first of the events that are wanted. Calls `done` once, on any thread. [any]
  virtual void read(Wanted wanted, std::function<void(Page)> done) = 0;
};

}  // namespace sse::channel
