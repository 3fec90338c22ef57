#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <cstdint>
#include <string_view>
#include <unordered_set>

#include "transport/disk/sqlite.h"

namespace sse::disk {

using ChannelNames = std::unordered_set<std::string_view>;

/// Decides which channels a row of `event` still belongs to. The events of a deleted channel are erased in the
/// background, and must be invisible until then. Owned by an EventReader. Throws on errors (see sqlite.h).
class Visibility {
 public:
  explicit Visibility(SQLite::Database& database) : db_(database) {}

  /// Call it in each transaction before `isDeleted` and `isFor`.
  void refresh() { has_deletions_ = selectNumber(any_deletion_) != 0; }

  [[nodiscard]] bool isDeleted(std::string_view channel, std::uint64_t number) {
    return has_deletions_ && number < selectNumber(deletion_, channel);
  }

  /// Returns an event number up to which the channel has no visible events, in this and all later transactions. Returns
  /// 0 if no deletion is recorded. Once its events are erased, a deletion stays recorded only for a large channel.
  [[nodiscard]] std::uint64_t deletedUpTo(std::string_view channel) { return selectNumber(deleted_upto_, channel); }

  /// Whether a reader of `channels` receives an event. The first columns of `row` are number, kind and channel.
  [[nodiscard]] bool isFor(const ChannelNames& channels, const StatementRun& row);

 private:
  SQLite::Database& db_;
  SQLite::Statement any_deletion_{db_, "SELECT 1 FROM deleted LIMIT 1"};
  SQLite::Statement deletion_{db_, "SELECT number FROM deleted WHERE channel = ?"};
  SQLite::Statement deleted_upto_{db_,
                                  "SELECT coalesce((SELECT number FROM deleted WHERE channel = ?1), "
                                  "(SELECT number FROM index_erased WHERE channel = ?1), 1) - 1"};
  SQLite::Statement also_{db_, "SELECT 1 FROM also WHERE channel = ? AND number = ?"};
  bool has_deletions_ = false;
};

}  // namespace sse::disk
