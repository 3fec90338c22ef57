#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/loop.h"
#include "transport/disk/block_table.h"
#include "transport/disk/channel_index.h"

namespace sse::disk {

/// A step of the Eraser ends after a few milliseconds, or after about this many events.
struct EraseStep {
  std::size_t events = 0;
  Clock::time_point end = Clock::now() + Duration(5);
};

/// Deletes the oldest events and those of deleted channels. It works in small steps, because publishes wait for each.
/// Owned by an EventFile. Each call is a part of the owner's transaction, and throws on errors (see sqlite.h).
class Eraser {
 public:
  Eraser(SQLite::Database& database, ChannelIndex& index) : db_(database), index_(index), blocks_(database, index) {}

  /// Hides the events of `channel` before `number` from all readers. `eraseChannels` erases them later.
  void deleteChannel(std::string_view channel, std::uint64_t number);
  /// Erases events of channels whose deletion is committed. The log has no events up to `lost`. Returns true if more
  /// remain.
  bool eraseChannels(std::uint64_t lost, const EraseStep& step);
  /// Must be called when a transaction has failed, because the rollback restores the events that it erased.
  void rollBack() { erasure_.reset(); }

  struct Limits {
    std::uint64_t bytes = 0;  ///< maximum space that the database may use
    std::uint64_t slack = 0;  ///< additional bytes to free once `bytes` is exceeded, so that events are trimmed in bulk
    Duration age{};           ///< maximum age of an event
    std::uint64_t newest = 0;  ///< the newest event, which is never deleted because numbering continues from it
  };
  struct Trimmed {
    std::uint64_t upto = 0;  ///< the number of the last deleted event, or 0
    bool more = false;       ///< the limits may still be exceeded
  };
  /// Deletes the oldest events, and the parts of the channel index that list only those events.
  Trimmed trim(const Limits& limits, const EraseStep& step);

  /// Bytes that the events and their index use in the file.
  [[nodiscard]] std::uint64_t used();

 private:
  /// The progress of erasing one deleted channel. It is not stored, so after a restart the erasure begins again and
  /// skips the events that are already erased.
  struct Erasure {
    std::string channel;
    std::uint64_t searched_upto = 0;
    /// Numbers of the events up to `searched_upto` that may belong to the channel and are not erased yet, newest first.
    std::vector<std::uint64_t> candidates;
    std::size_t found = 0;  ///< total number of candidates found so far
  };

  bool eraseSome(std::uint64_t lost);
  void search(Erasure& erasure, std::uint64_t deletion);
  bool leaveSome(std::string_view channel, std::uint64_t deletion);
  void leave(std::string_view channel, std::uint64_t number);
  [[nodiscard]] std::uint64_t lastExpired(const Limits& limits, std::size_t count);
  [[nodiscard]] std::uint64_t lastOfOldest(const Limits& limits, std::size_t count);

  using Statement = SQLite::Statement;
  SQLite::Database& db_;
  ChannelIndex& index_;
  BlockTable blocks_;
  Statement pages_{db_, "PRAGMA page_count"};
  Statement free_pages_{db_, "PRAGMA freelist_count"};

  Statement add_deleted_{db_, "INSERT OR REPLACE INTO deleted VALUES (?, ?)"};
  Statement next_deleted_{db_, "SELECT channel FROM deleted LIMIT 1"};
  Statement deletion_{db_, "SELECT number FROM deleted WHERE channel = ?"};
  Statement erased_{db_, "SELECT number - 1 FROM index_erased WHERE channel = ?"};
  Statement add_erased_{db_, "INSERT OR REPLACE INTO index_erased VALUES (?, ?)"};
  Statement done_{db_, "DELETE FROM deleted WHERE channel = ?"};
  Statement request_scrub_{db_, "INSERT OR IGNORE INTO scrub VALUES (0), (?)"};
  Statement erase_{db_, "DELETE FROM event WHERE number = ? AND channel = ?"};
  Statement shared_{db_, "SELECT number FROM also WHERE channel = ? AND number < ? ORDER BY number LIMIT 16"};
  Statement leave_{db_, "DELETE FROM also WHERE channel = ? AND number = ?"};
  Statement names_{db_, "SELECT channel FROM event WHERE number = ?"};
  Statement rename_{db_, "UPDATE event SET channel = ? WHERE number = ?"};
  Statement erase_one_{db_, "DELETE FROM event WHERE number = ?"};

  Statement oldest_{db_, "SELECT number, time FROM event WHERE number > ? AND number < ? ORDER BY number"};
  Statement trim_{db_, "DELETE FROM event WHERE number <= ?"};
  Statement trim_also_{db_, "DELETE FROM also WHERE number <= ?"};
  Statement set_lost_{db_, "UPDATE log SET lost = ?"};

  std::optional<Erasure> erasure_;
  std::uint64_t future_upto_ = 0;  ///< the oldest events up to this number are dated in the future
  std::int64_t future_until_ = 0;  ///< the latest timestamp of those events, in Unix microseconds
};

}  // namespace sse::disk
