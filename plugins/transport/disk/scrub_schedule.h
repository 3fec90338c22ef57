#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstdint>

#include "transport/disk/scrubber.h"

namespace sse::disk {

/// Runs the Scrubber, which overwrites deleted data, on the event database when a request is due. The Eraser adds
/// requests to the table `scrub` when it has erased a channel. A request stays in the table until a whole pass over the
/// file has finished, so it survives a crash. Owned by an EventFile. No transaction may be open. Throws on errors (see
/// sqlite.h).
class ScrubSchedule {
 public:
  ScrubSchedule(SQLite::Database& database, Scrubber& scrubber) : db_(database), scrubber_(scrubber) {}

  /// Begins or continues a pass if one is due. The log has no events up to `lost`. Returns true if it should be called
  /// again soon.
  bool step(std::uint64_t lost);
  /// Call this when a channel is deleted, so that `isPending` is true at once. `step` also updates the flag, but may
  /// not run for a long time if the disk fails.
  void markPending() { pending_ = true; }
  /// Whether the files may still contain events of a deleted channel. Does not block.
  [[nodiscard]] bool isPending() const { return pending_; }

 private:
  SQLite::Database& db_;
  Scrubber& scrubber_;
  SQLite::Statement erasing_{db_, "SELECT 1 FROM deleted LIMIT 1"};
  SQLite::Statement due_{db_, "SELECT 1 FROM scrub WHERE lost <= ? LIMIT 1"};
  SQLite::Statement take_{db_, "DELETE FROM scrub WHERE lost <= ?"};
  bool pending_ = true;
};

}  // namespace sse::disk
