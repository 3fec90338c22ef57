#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "shared/log_index/log_index.h"
#include "transport/disk/block_table.h"
#include "transport/disk/channel_index.h"
#include "transport/disk/memory_limits.h"

namespace sse::disk {

/// Loads the channel index at startup, stores its completed blocks, and rebuilds missing ones from the table `event`. A
/// *block* lists each channel's events in a range of event numbers (see log_index/block.h).
///
/// Each block is stored in a transaction of its own, after its events, and enters the in-memory index only once it is
/// committed. A crash can therefore only leave events that no block covers, and `load` indexes those again.
///
/// Owned by an EventFile. Call it outside of transactions. Throws on errors (see sqlite.h).
class IndexWriter {
 public:
  /// Returns whether the disk has room for that many more bytes.
  using HasRoom = std::function<bool(std::size_t bytes)>;

  IndexWriter(SQLite::Database& database, ChannelIndex& index, std::uint64_t span, const MemoryLimits& memory,
              HasRoom has_room)
      : db_(database),
        index_(index),
        blocks_(database, index),
        span_(span),
        memory_(memory),
        has_room_(std::move(has_room)) {}

  /// Loads each stored block's table of contents, and indexes the events after the last block. `last` is the number of
  /// the newest event.
  void load(std::uint64_t last);
  /// Deletes the blocks that list no stored event any more, stores the completed ones, and continues a rebuild for a
  /// few milliseconds. Returns true if work remains.
  bool step();
  /// The ranges whose rebuild has started since the last call.
  [[nodiscard]] std::vector<log_index::Range> takeRepairs() { return std::exchange(repairs_, {}); }

 private:
  struct Rebuild {
    log_index::BlockBuilder builder;
    std::uint64_t upto = 0;
  };

  template <typename Index>
  void feed(Index& index, log_index::Range range);
  void applyMemoryLimit();
  void forget(log_index::Range range);
  bool storeCompleted();
  bool continueRebuild(std::uint64_t empty_upto);
  bool store(const log_index::Block& block);

  SQLite::Database& db_;
  ChannelIndex& index_;
  BlockTable blocks_;
  const std::uint64_t span_;
  const MemoryLimits& memory_;
  const HasRoom has_room_;
  SQLite::Statement events_{db_,
                            "SELECT number, kind, channel, body <> '' FROM event WHERE number > ? AND number <= ? "
                            "ORDER BY number LIMIT ?"};
  SQLite::Statement forget_erased_{db_, "DELETE FROM index_erased WHERE number > ? AND number <= ?"};
  std::optional<Rebuild> rebuild_;
  std::vector<log_index::Range> repairs_;
};

}  // namespace sse::disk
