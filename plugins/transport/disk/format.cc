#include "transport/disk/format.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <chrono>

#include "sse/log_tag.h"
#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr int kFormat = 1;
constexpr int kApplication = 0x5353454C;  ///< "SSEL" identifies the database to `file` and to this program

/// The events of a channel in `deleted` stay in `event` and `also` until they are erased in the background. Version
/// 0.1.0 preview 2 does not know the table `deleted`, so the trigger erases those events when that version opens the
/// file. This version disables triggers.
constexpr const char* kTables = R"(
  CREATE TABLE IF NOT EXISTS log (tag TEXT NOT NULL, lost INTEGER NOT NULL, running TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS event (number INTEGER PRIMARY KEY, time INTEGER NOT NULL, kind INTEGER NOT NULL,
                                    channel TEXT NOT NULL, client TEXT, id TEXT, key BLOB, body TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS also (channel TEXT NOT NULL, number INTEGER NOT NULL, PRIMARY KEY (channel, number))
                                   WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS deleted (channel TEXT PRIMARY KEY, number INTEGER NOT NULL) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS index_seed (seed TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS index_block (upto INTEGER NOT NULL, part INTEGER NOT NULL, bytes BLOB NOT NULL,
                                          PRIMARY KEY (upto, part));
  CREATE TABLE IF NOT EXISTS index_erased (number INTEGER PRIMARY KEY, channel TEXT NOT NULL UNIQUE);
  CREATE TABLE IF NOT EXISTS scrub (lost INTEGER PRIMARY KEY);
  CREATE INDEX IF NOT EXISTS also_number ON also (number);
  CREATE TRIGGER IF NOT EXISTS erase_deleted AFTER UPDATE OF running ON log WHEN EXISTS (SELECT 1 FROM deleted) BEGIN
    DELETE FROM event WHERE number IN (SELECT event.number FROM deleted CROSS JOIN event
      WHERE event.channel = deleted.channel AND event.number < deleted.number);
    DELETE FROM also WHERE number < (SELECT number FROM deleted WHERE deleted.channel = also.channel);
    DELETE FROM deleted;
  END;
  INSERT INTO index_seed SELECT hex(randomblob(16)) WHERE NOT EXISTS (SELECT 1 FROM index_seed);
)";

constexpr const char* kKeyIndex = R"(
  DROP INDEX IF EXISTS event_key;
  CREATE INDEX IF NOT EXISTS event_input_key ON event (key) WHERE substr(key, 1, 4) = x'FE696E70';
)";
static_assert(kInputKey == "\xFE\x69\x6E\x70");

}  // namespace

bool recognize(SQLite::Database& database) {
  const auto format = database.execAndGet("PRAGMA user_version").getInt();
  if (format == 0 && database.execAndGet("SELECT count(*) FROM sqlite_schema").getInt() == 0) return false;
  if (database.execAndGet("PRAGMA application_id").getInt() != kApplication)
    throw Failure{
        {Code::Unsupported, "expected a database of sse-cluster, got one of another program; set another disk.path"}};
  if (format > kFormat)
    throw Failure{{Code::Unsupported, "expected format " + std::to_string(kFormat) + ", got " + std::to_string(format) +
                                          ", which a newer version wrote; run that version, or set another disk.path"}};
  return true;
}

void createTables(SQLite::Database& database, bool is_new) {
  SQLite::Transaction transaction(database, SQLite::TransactionBehavior::IMMEDIATE);
  // Drop the old index first, so that the new tables and index blocks reuse its pages and the file does not grow.
  database.exec("DROP INDEX IF EXISTS event_channel");
  database.exec(kTables);
  if (is_new) {
    database.exec(kKeyIndex);
    database.exec("INSERT INTO log VALUES ('" + newLogTag() + "', 0, '')");
    database.exec("PRAGMA application_id = " + std::to_string(kApplication));
    database.exec("PRAGMA user_version = " + std::to_string(kFormat));
  }
  transaction.commit();
}

void replaceKeyIndex(SQLite::Database& database) {
  SQLite::Transaction transaction(database, SQLite::TransactionBehavior::IMMEDIATE);
  database.exec(kKeyIndex);
  transaction.commit();
}

std::string indexSeed(SQLite::Database& database) {
  return database.execAndGet("SELECT seed FROM index_seed").getString();
}

std::int64_t nowUs() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(now).count();
}

EventKind kindOf(std::uint64_t column) {
  return column <= static_cast<std::uint64_t>(EventKind::Restricted) ? static_cast<EventKind>(column) : EventKind::Hole;
}

void setChannels(EventView& event, std::string_view column) {
  const auto end = hasChannelList(event.kind) ? std::min(column.find('\n'), column.size()) : column.size();
  event.channel = column.substr(0, end);
  event.more_channels = column.substr(std::min(end + 1, column.size()));
}

}  // namespace sse::disk
