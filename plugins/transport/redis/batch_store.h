#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shared/log_index/block.h"
#include "sse/event.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// A request for events that are stored in batches (see batch.h).
struct BatchRead {
  log_index::Range range;
  log_index::Direction direction = log_index::Direction::Forward;
  /// The wanted events in the order of `direction`. Without a list, all batches in `range` are scanned.
  std::optional<std::vector<std::uint64_t>> numbers = {};
  /// The last event number of the client's whole request, of which `range` may be only a part. lua/read.lua uses it to
  /// detect that a failover has lost requested events. It is 0 for other reads.
  std::uint64_t request_end = 0;
  bool hide_deleted = false;  ///< also leave out deleted channels that have not been erased yet
  bool only_small = false;    ///< return no events if the page would be large
};

struct BatchPage {
  log_index::Range range = {};  ///< the part of the requested range that was read
  EventBatch batch = {};        ///< in ascending order; a missing or damaged event is an EventKind::Hole
  std::uint64_t evicted = 0;    ///< the log has dropped the events up to this number
  std::uint64_t missing = 0;    ///< a failover has lost the requested events up to this number
  bool too_large = false;       ///< nothing was read, because only a small page was wanted
};

/// Calls the Lua batch scripts for one log on one session. Each call's `done` is called once, with an error if
/// the session has ended or the store is closed. Owned by BatchLog. [control]
class BatchStore {
 public:
  BatchStore(const std::shared_ptr<Session>& session, const Tag& log) : session_(session), log_(log) {}

  void close() { session_.reset(); }
  /// Runs a script. The storage format's version and the log's epoch are passed first, followed by `words`.
  void call(Script script, const std::vector<std::string>& words, Connection::Done done) const;
  /// Reads the beginning of the range, or its end if the direction is backward. That part is never empty.
  void read(const BatchRead& request, std::function<void(Result<BatchPage> page)> done) const;

 private:
  std::weak_ptr<Session> session_;
  Tag log_;
};

/// Whether `channel` is one of an event's channels. [any]
[[nodiscard]] bool hasChannel(const EventView& event, std::string_view channel);

}  // namespace sse::redis
