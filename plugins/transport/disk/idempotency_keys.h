#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "shared/log_index/block.h"
#include "sse/event.h"
#include "transport/disk/key_table.h"
#include "transport/disk/memory_limits.h"

namespace sse::disk {

/// Finds the stored event that has the same idempotency key as a new one.
///
/// A publisher's key applies for two minutes. Memory holds only the key's hash and event number. Each match is verified
/// against the event's row, so the key of a deleted event no longer applies. After a restart, the keys are read from
/// the log again. The keys of events from input plugins never expire, and are found through an SQL index.
///
/// Owned by an EventFile. Throws on errors (see sqlite.h). Times are microseconds since the Unix epoch.
class IdempotencyKeys {
 public:
  struct Match {
    std::uint64_t number = 0;
    bool same_content = false;
  };

  /// `kept` is the range of the log's events. Beyond `limit` keys or their share of the memory, the oldest are evicted.
  IdempotencyKeys(SQLite::Database& database, const log_index::Hasher& hasher, std::size_t limit,
                  const MemoryLimits& memory, log_index::Range kept)
      : db_(database), hasher_(hasher), limit_(limit), memory_(memory), unloaded_(kept), expired_upto_(kept.after) {}

  /// Returns the newest stored event with the key of `event`. After a restart, the first lookup of a publisher's key
  /// loads all remaining keys from the log.
  [[nodiscard]] std::optional<Match> find(const EventView& event, std::int64_t now);
  /// Remembers the key of an event that `find` has not found, and that was inserted as `number`.
  void add(const EventView& event, std::uint64_t number);
  /// Forgets the keys of the events after `last`, whose transaction has failed.
  void rollBack(std::uint64_t last) { table_.dropAfter(last); }
  /// Evicts the oldest keys that exceed the limit. Call it after each commit.
  void enforceLimit();
  /// Forgets expired keys, and loads some more after a restart. Returns true if more remain to be loaded.
  bool maintain(log_index::Range kept, std::int64_t now);

  [[nodiscard]] const KeyTable& table() const { return table_; }
  /// How many keys the limit has evicted since the last call.
  [[nodiscard]] std::size_t takeEvicted() { return std::exchange(evicted_, 0); }

 private:
  [[nodiscard]] std::optional<Match> findOfInput(const EventView& event);
  [[nodiscard]] std::uint32_t hashOf(const EventView& event) const;
  void expire(log_index::Range kept, std::int64_t now);
  void loadSome();

  SQLite::Database& db_;
  const log_index::Hasher hasher_;
  const std::size_t limit_;
  const MemoryLimits& memory_;
  KeyTable table_;
  log_index::Range unloaded_;   ///< events from before the restart whose keys are not in the table yet
  std::uint64_t expired_upto_;  ///< the events up to this number are too old for their keys to apply
  std::size_t evicted_ = 0;

  SQLite::Statement key_of_{db_,
                            "SELECT key FROM event WHERE number = ? AND time > ? AND number >= "
                            "ifnull((SELECT deleted.number FROM deleted WHERE deleted.channel = event.channel), 0)"};
  // The first condition repeats the WHERE clause of the partial index `event_input_key`, so that SQLite can use that
  // index. The plus sign keeps SQLite from scanning by number.
  SQLite::Statement of_input_{db_,
                              "SELECT number, key FROM event WHERE substr(key, 1, 4) = x'FE696E70' "
                              "AND key BETWEEN ? AND ? AND +number >= "
                              "ifnull((SELECT deleted.number FROM deleted WHERE deleted.channel = event.channel), 0) "
                              "ORDER BY +number DESC"};
  SQLite::Statement keys_{db_,
                          "SELECT number, key FROM event WHERE number > ? AND number <= ? ORDER BY number LIMIT ?"};
  SQLite::Statement time_from_{db_, "SELECT number, time FROM event WHERE number >= ? ORDER BY number LIMIT 1"};
};

}  // namespace sse::disk
