#include "transport/disk/scrubber.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>
#include <utility>

#include "transport/disk/page_wiper.h"
#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr Duration kScrubStep{5};
constexpr std::size_t kWipedPerStep = 256;  ///< limits the pages that a step writes and then has to sync
/// How long a checkpoint waits for readers. This is enough for the node's own readers, but not for a backup.
constexpr int kReaderWaitMs = 20;
constexpr int kPauseFactor = 20;  ///< the pause after a pass is this many times as long as its steps took

}  // namespace

Scrubber::Scrubber(SQLite::Database& database) : db_(database) { sqlite3_wal_hook(db_.getHandle(), onCommit, this); }

Scrubber::~Scrubber() { sqlite3_wal_autocheckpoint(db_.getHandle(), static_cast<int>(checkpoint_pages_)); }

void Scrubber::begin() { pass_ = Pass(); }

int Scrubber::onCommit(void* self, sqlite3* database, const char* name, int frames) {
  auto& scrubber = *static_cast<Scrubber*>(self);
  const bool has_wiped = scrubber.pass_ && scrubber.pass_->page_size > 0;
  if (has_wiped && !scrubber.noteWrittenPages(frames)) scrubber.begin();
  if (std::cmp_greater_equal(frames, scrubber.checkpoint_pages_)) sqlite3_wal_checkpoint(database, name);
  return SQLITE_OK;
}

/// Reads the page numbers of the WAL's new frames. Returns false if that fails.
bool Scrubber::noteWrittenPages(int frames) {
  constexpr sqlite3_int64 kWalHeaderBytes = 32;
  constexpr sqlite3_int64 kSaltOffset = 16;
  constexpr std::size_t kFrameHeaderBytes = 24;
  sqlite3_file* wal = nullptr;
  sqlite3_file_control(db_.getHandle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&wal));
  std::string bytes(8, '\0');
  const auto read = [&](sqlite3_int64 offset) {
    return wal->pMethods->xRead(wal, bytes.data(), static_cast<int>(bytes.size()), offset) == SQLITE_OK;
  };
  if (wal == nullptr || wal->pMethods == nullptr || !read(kSaltOffset)) return false;
  auto& pass = *pass_;
  if (std::exchange(pass.wal_salt, bytes) != bytes) pass.wal_frames = 0;
  const auto frame_bytes = static_cast<sqlite3_int64>(kFrameHeaderBytes) + static_cast<sqlite3_int64>(pass.page_size);
  for (; pass.wal_frames < frames; ++pass.wal_frames) {
    if (!read(kWalHeaderBytes + pass.wal_frames * frame_bytes)) return false;
    pass.written.insert(bigEndianAt(bytes, 0, 4));
  }
  return true;
}

Scrubber::Progress Scrubber::step(std::size_t max_pages) {
  const auto began = Clock::now();
  const auto progress = advance(max_pages);
  if (progress != Progress::Blocked) pass_->spent += Clock::now() - began;
  if (progress == Progress::Finished) {
    next_pass_ = Clock::now() + kPauseFactor * pass_->spent;
    pass_.reset();
  }
  return progress;
}

Scrubber::Progress Scrubber::advance(std::size_t max_pages) {
  const auto data_version = [&] { return db_.execAndGet("PRAGMA data_version").getInt64(); };
  const auto version = data_version();
  if (!checkpoint(SQLITE_CHECKPOINT_FULL)) return Progress::Blocked;
  {
    const SQLite::Transaction lock(db_, SQLite::TransactionBehavior::IMMEDIATE);
    // If another program has written since the checkpoint, the file is not current.
    if (data_version() != version) return Progress::Blocked;
    // Empty SQLite's page cache. Cached pages still contain the deleted data, and could be written back after the wipe.
    sqlite3_db_release_memory(db_.getHandle());
    PageWiper wiper(db_.getHandle());
    const bool more = wipeSome(wiper, max_pages);
    if (wiper.pagesWritten() > 0 || !more) wiper.sync();
    if (more) return Progress::More;
  }
  // Empty the cache again, because SQLite kept the first page cached while the transaction above was open.
  sqlite3_db_release_memory(db_.getHandle());
  return checkpoint(SQLITE_CHECKPOINT_TRUNCATE) ? Progress::Finished : Progress::Blocked;
}

/// Returns true if pages remain.
bool Scrubber::wipeSome(PageWiper& wiper, std::size_t max_pages) {
  auto& pass = *pass_;
  pass.page_size = wiper.pageSize();
  for (const auto number : pass.written) wiper.wipe(number);
  pass.written.clear();

  const auto end = Clock::now() + kScrubStep;
  const auto max_written = wiper.pagesWritten() + kWipedPerStep;
  for (std::size_t count = 0; pass.wiped_upto < wiper.pageCount() || !pass.wipes_free_pages;) {
    if (pass.wiped_upto >= wiper.pageCount()) {
      pass.wipes_free_pages = true;
      pass.wiped_upto = 0;
    }
    const auto number = pass.wiped_upto + 1;
    const bool is_due = wiper.isFree(number) == pass.wipes_free_pages;
    if (is_due) wiper.wipe(number);
    pass.wiped_upto = number;
    if (is_due && (++count >= max_pages || wiper.pagesWritten() >= max_written || Clock::now() >= end)) return true;
  }
  return false;
}

/// Checkpoints the WAL. Returns false if a reader blocks the checkpoint.
bool Scrubber::checkpoint(int mode) {
  db_.setBusyTimeout(kReaderWaitMs);
  const int status = sqlite3_wal_checkpoint_v2(db_.getHandle(), "main", mode, nullptr, nullptr);
  db_.setBusyTimeout(kBusyTimeoutMs);
  if (status != SQLITE_OK && (status & 0xff) != SQLITE_BUSY) throw SQLite::Exception(sqlite3_errstr(status), status);
  return status == SQLITE_OK;
}

}  // namespace sse::disk
