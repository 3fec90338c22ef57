#include "transport/disk/scrub_schedule.h"

#include <SQLiteCpp/Transaction.h>

#include "transport/disk/sqlite.h"

namespace sse::disk {

bool ScrubSchedule::step(std::uint64_t lost) {
  if (scrubber_.mayBegin() && selectNumber(due_, lost) != 0) {
    // Replace the due requests with a single row, -1, which is the only row deleted when this pass finishes. Requests
    // that arrive during the pass therefore remain, and get a pass of their own.
    SQLite::Transaction transaction(db_, SQLite::TransactionBehavior::IMMEDIATE);
    StatementRun(take_, lost).finish();
    db_.exec("INSERT INTO scrub VALUES (-1)");
    transaction.commit();
    scrubber_.begin();
  }
  const auto progress = scrubber_.isRunning() ? scrubber_.step() : Scrubber::Progress::Blocked;
  if (progress == Scrubber::Progress::Finished) StatementRun(take_, -1).finish();
  pending_ = selectNumber(erasing_) != 0 || selectNumber(due_, lost) != 0;
  return progress == Scrubber::Progress::More;
}

}  // namespace sse::disk
