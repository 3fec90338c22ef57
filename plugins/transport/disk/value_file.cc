#include "transport/disk/value_file.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>

#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr std::size_t kAnswerRows = 1000;
constexpr std::size_t kAnswerBytes = 1 << 20;
/// The row with an empty channel name stores the metadata that the node saves with the values (CopyOffered::state).
constexpr std::string_view kOfState;

bool hasMoved(const SQLite::Database& database) {
  int moved = 0;
  sqlite3_file_control(database.getHandle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  return moved != 0;
}

}  // namespace

void ValueFile::close() {
  scrubber_.reset();
  database_.reset();
}

void ValueFile::open() {
  close();
  database_ = std::make_unique<SQLite::Database>(path_, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, kBusyTimeoutMs);
  database_->exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA journal_size_limit = 4194304");
  database_->exec("CREATE TABLE IF NOT EXISTS value (channel TEXT PRIMARY KEY, bytes BLOB NOT NULL) WITHOUT ROWID");
  scrubber_ = std::make_unique<Scrubber>(*database_);
  // The previous process may have been killed before it scrubbed its removed values. The file is small enough to scrub
  // at every start.
  needs_new_pass_ = true;
}

/// Enables scrubbing if a pass is due or running. Requests call this only after all rows were read or saved
/// successfully, because scrubbing must not change a damaged file.
void ValueFile::updateNeedsScrub() { needs_scrub_ = needs_new_pass_ || scrubber_->isRunning(); }

/// Opens the database if necessary and runs `work`. A damaged file is not replaced, because lost values, unlike lost
/// events, cannot be reported to clients as a gap.
template <typename Work>
auto ValueFile::attempt(Work work) -> Result<decltype(work())> {
  const std::scoped_lock lock(mutex_);
  auto outcome = guarded(path_, [&] {
    const bool is_replaced = database_ && hasMoved(*database_);
    if (is_replaced) needs_scrub_ = false;
    if (!database_ || is_replaced) open();
    return work();
  });
  if (outcome) return outcome;
  close();
  const bool is_damaged = outcome.error().code == Code::Conflict;
  if (is_damaged) needs_scrub_ = false;
  return Error{Code::System, outcome.error().text + (is_damaged ? "; restore it from a backup, or delete it" : "")};
}

template <typename Work>
Result<CopyAnswered> ValueFile::serve(Work work) {
  const std::unique_lock lock(request_mutex_, std::try_to_lock);
  if (!lock) return Error{Code::Timeout, path_ + ": the disk is not responding"};
  return attempt(work);
}

Result<bool> ValueFile::scrub() {
  return attempt([&] {
    if (needs_new_pass_ && scrubber_->mayBegin()) {
      scrubber_->begin();
      needs_new_pass_ = false;
    }
    const bool more = scrubber_->isRunning() && scrubber_->step() == Scrubber::Progress::More;
    updateNeedsScrub();
    return more;
  });
}

std::string ValueFile::state() {
  SQLite::Statement query(*database_, "SELECT bytes FROM value WHERE channel = ?");
  StatementRun row(query, kOfState);
  return std::string(row.next() ? row.text(0) : "");
}

Result<CopyAnswered> ValueFile::answer(const CopyWanted& wanted) {
  return serve([&] {
    CopyAnswered answer{wanted.ticket};
    if (!wanted.rows_from) {
      answer.state = state();
      answer.version = answer.state;
      return answer;
    }
    SQLite::Statement query(*database_, "SELECT channel, bytes FROM value WHERE channel > ? ORDER BY channel");
    StatementRun rows(query, *wanted.rows_from);
    for (std::size_t bytes = 0; bytes < kAnswerBytes && answer.rows.size() < kAnswerRows && rows.next();) {
      answer.rows.push_back({std::string(rows.text(0)), std::string(rows.text(1))});
      bytes += answer.rows.back().bytes.size();
    }
    if (!answer.rows.empty()) answer.next = answer.rows.back().channel;
    if (answer.rows.empty()) updateNeedsScrub();
    return answer;
  });
}

Result<CopyAnswered> ValueFile::answer(const CopyOffered& offered) {
  return serve([&]() -> CopyAnswered {
    SQLite::Transaction whole(*database_, SQLite::TransactionBehavior::IMMEDIATE);
    if (state() != offered.version) return {offered.ticket, Error{Code::Conflict, "the file was replaced"}};
    SQLite::Statement put(*database_, "INSERT OR REPLACE INTO value VALUES (?, ?)");
    SQLite::Statement erase(*database_, "DELETE FROM value WHERE channel = ?");
    for (const auto& [channel, bytes] : offered.rows) {
      if (!bytes.empty()) {
        StatementRun(put, channel, Blob{bytes}).finish();
      } else if (StatementRun(erase, channel).finish() > 0) {
        needs_new_pass_ = true;
      }
    }
    StatementRun(put, kOfState, Blob{offered.state}).finish();
    whole.commit();
    updateNeedsScrub();
    return {offered.ticket};
  });
}

}  // namespace sse::disk
