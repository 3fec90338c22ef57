#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "shared/log_index/log_index.h"
#include "transport/disk/channel_index.h"

namespace sse::disk {

/// Accesses the table `index_block` through one connection. A *block* lists each channel's events in a range of event
/// numbers (see log_index/block.h). It is split into rows that fit a database page each, so that reading one channel's
/// list does not walk a long chain of overflow pages. Used by one thread at a time. Throws on errors (see sqlite.h).
class BlockTable {
 public:
  BlockTable(SQLite::Database& database, ChannelIndex& index) : db_(database), index_(index) {}

  /// Returns the events that may match a query, given its plan from ChannelIndex. Create the plan before the
  /// transaction's first read, so that its blocks are visible. If a block is damaged or has just been trimmed, this
  /// function scans the events instead. A damaged block is removed from the index, which causes its rebuild.
  [[nodiscard]] log_index::Candidates find(const log_index::Plan& plan);

  /// Returns the number before the oldest stored event. No blocks are needed up to this number. It can be beyond the
  /// events that retention has deleted, if the oldest events were erased because their channels were deleted.
  [[nodiscard]] std::uint64_t emptyUpTo();

  /// Returns the last event number of each stored block's range, in ascending order.
  [[nodiscard]] std::vector<std::uint64_t> list();
  /// Reads the table of contents of the block that ends at `upto`. Returns nothing if it is damaged.
  [[nodiscard]] std::optional<log_index::Directory> directory(std::uint64_t upto);

  /// Stores a block in place of all that end in its range. Call it in a transaction.
  void store(const log_index::Block& block);
  /// Deletes the blocks that end in `range`.
  void erase(log_index::Range range);

 private:
  [[nodiscard]] std::string read(std::uint64_t upto, std::size_t offset, std::size_t size);
  [[nodiscard]] log_index::Candidates scan(const log_index::Plan& plan);

  SQLite::Database& db_;
  ChannelIndex& index_;
  SQLite::Statement parts_{db_,
                           "SELECT part, bytes FROM index_block WHERE upto = ? AND part BETWEEN ? AND ? ORDER BY part"};
  SQLite::Statement insert_{db_, "INSERT INTO index_block VALUES (?, ?, ?)"};
  SQLite::Statement erase_{db_, "DELETE FROM index_block WHERE upto > ? AND upto <= ?"};
  SQLite::Statement oldest_{db_, "SELECT number FROM event WHERE number > ? AND number <= ? ORDER BY number LIMIT ?"};
  SQLite::Statement newest_{db_,
                            "SELECT number FROM event WHERE number > ? AND number <= ? ORDER BY number DESC LIMIT ?"};
  SQLite::Statement empty_upto_{db_, "SELECT ifnull(min(number) - 1, 0) FROM event"};
};

}  // namespace sse::disk
