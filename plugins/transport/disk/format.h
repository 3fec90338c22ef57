#pragma once

#include <SQLiteCpp/Database.h>
#include <cstdint>
#include <string>
#include <string_view>

#include "sse/event.h"

/// The schema of the database, which docs/internals/disk-format.md documents. Functions throw on errors (see sqlite.h).
namespace sse::disk {

/// The greatest number that SQLite can store.
inline constexpr std::uint64_t kMaxNumber = INT64_MAX;

/// Returns false if the database is empty. Throws Code::Unsupported if a newer version or another program wrote it.
bool recognize(SQLite::Database& database);

/// Creates the missing tables, and drops the SQL index by channel that version 0.2.0 and the previews maintain. Writes
/// nothing if the schema is current.
void createTables(SQLite::Database& database, bool is_new);
/// Replaces the SQL index of all idempotency keys, which older versions create, with an index of only the keys from
/// input plugins. Uses one transaction. Either index serves the same queries, so the file stays usable if this fails.
void replaceKeyIndex(SQLite::Database& database);

/// The seed of the channel index's hash. It is not the epoch, which changes when a backup is restored.
[[nodiscard]] std::string indexSeed(SQLite::Database& database);

/// The value of the column `time` for a new event: microseconds since the Unix epoch.
[[nodiscard]] std::int64_t nowUs();
/// Interprets the column `kind`. A kind that only a later version knows becomes EventKind::Hole, for which readers
/// receive a gap.
[[nodiscard]] EventKind kindOf(std::uint64_t column);
/// Whether events of this kind list all their channels in the column `channel`. The table `also` then has a row for
/// each of those channels.
[[nodiscard]] inline bool hasChannelList(EventKind kind) { return kind > EventKind::Hole; }
/// Points the channels of `event` into the text of the column `channel`. The event's kind must be set.
void setChannels(EventView& event, std::string_view column);

}  // namespace sse::disk
