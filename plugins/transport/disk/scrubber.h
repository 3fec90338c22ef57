#pragma once

#include <SQLiteCpp/Database.h>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "sse/loop.h"

namespace sse::disk {

class PageWiper;

/// Removes deleted rows from a database's files. SQLite leaves copies of them in free pages, in the unused parts of
/// other pages, and in the WAL. `PRAGMA secure_delete` misses some of those, and would slow down retention.
///
/// A *pass* wipes every page, which sets its unused bytes to zero, and then truncates the WAL. When it ends, the files
/// contain nothing that was deleted before it began. It runs in steps, between which the owner may write. Those writes
/// can move deleted data to a page that was already wiped, so each step also wipes the pages that were written since
/// the last one.
///
/// Owned together with the only writing connection, whose WAL hook it takes over. One thread at a time, and no
/// transaction may be open. Throws on errors (see sqlite.h).
class Scrubber {
 public:
  explicit Scrubber(SQLite::Database& database);
  ~Scrubber();
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  /// Sets the WAL size that triggers a checkpoint. Do not use `PRAGMA wal_autocheckpoint`, which removes the WAL hook.
  void checkpointAfter(std::uint64_t pages) { checkpoint_pages_ = pages; }

  [[nodiscard]] bool isRunning() const { return pass_.has_value(); }
  /// False during a pass, and for a while afterward, so that frequent deletions cost little of the writer's time.
  [[nodiscard]] bool mayBegin() const { return !pass_ && Clock::now() >= next_pass_; }
  void begin();

  enum class Progress : std::uint8_t {
    More,     ///< call `step` again soon
    Blocked,  ///< a reader still uses an older state of the database; call `step` again later
    Finished,
  };
  /// Continues the pass for a few milliseconds, or for at most `max_pages`.
  Progress step(std::size_t max_pages = SIZE_MAX);

 private:
  struct Pass {
    /// Pages in use are wiped first, and free pages last. SQLite can free a page without writing it, so in the opposite
    /// order a page that is freed during the pass could be missed.
    bool wipes_free_pages = false;
    std::uint32_t wiped_upto = 0;
    std::set<std::uint32_t> written;  ///< the pages that SQLite has written since the last step
    std::size_t page_size = 0;        ///< 0 before the first step
    std::string wal_salt;             ///< changes when SQLite starts the WAL over
    int wal_frames = 0;               ///< how many frames of the current WAL were added to `written`
    Clock::duration spent{};
  };

  static int onCommit(void* self, sqlite3* database, const char* name, int frames);
  bool noteWrittenPages(int frames);
  Progress advance(std::size_t max_pages);
  bool wipeSome(PageWiper& wiper, std::size_t max_pages);
  bool checkpoint(int mode);

  SQLite::Database& db_;
  std::uint64_t checkpoint_pages_ = 1000;
  std::optional<Pass> pass_;
  Clock::time_point next_pass_;
};

}  // namespace sse::disk
