#include "transport/disk/scrub_schedule.h"

#include <SQLiteCpp/Transaction.h>

#include "transport/disk/sqlite.h"

namespace sse::disk {

bool ScrubSchedule::step(std::uint64_t lost) {
  if (scrubber_.mayBegin() && selectNumber(due_, lost) != 0) {
    // The row -1 stands for the requests of this pass, so that those that arrive later get a pass of their own.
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
