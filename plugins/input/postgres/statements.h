#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace sse::postgres {

constexpr int kPageRows = 1000;

/// How far this node has read the table. A *window* is the rows that `upto` shows and `past` does not: those of the
/// transactions that committed between the two snapshots. It is read by id, in pages. So a transaction that stays open
/// for an hour holds up nobody, and its rows come in the window of its commit.
///
/// It only saves work. No row is deleted by it, so a wrong one loses none.
struct Cursor {
  std::string past = "1:1:";  ///< a pg_snapshot as text; this one shows no row
  std::string upto = "1:1:";
  std::string last = "0";  ///< the id of the newest row of the window that is published

  /// The window is read to its end, and the next page begins a new one.
  [[nodiscard]] bool between() const { return past == upto; }
};

/// Rows that are published or refused, and may be deleted. An id alone does not name a row: after a failover or a
/// TRUNCATE it is given again, but by another server or later.
struct Settled {
  std::string ids = {};  ///< "7,8,9"
  std::size_t count = 0;
  std::string server = "0";
  std::int64_t newest_us = 0;                       ///< when the last of them was written
  std::map<std::string, std::string> refused = {};  ///< the reason for each id

  /// `other` is of the same server.
  void add(const Settled& other);
};

/// What a node writes into `sse_offset`.
struct Lease {
  enum class Hold : std::uint8_t {
    Firm,
    Yielding,  ///< its node does not deliver, and one that can may take it at once
    GivenUp,
  };
  Hold hold = Hold::Firm;
  bool asleep = false;   ///< the node wants to be notified
  std::string log = {};  ///< the epoch of the node's event log; empty without a persistent transport

  bool operator==(const Lease&) const = default;
};

/// The node that has the lease. `sse_offset.node` names it as `NAME PROCESS[ log=EPOCH][ yields]`.
struct Holder {
  std::string name = {};
  std::string process = {};  ///< its tag; empty if no node has the lease
  std::string log = {};      ///< as in Lease

  static Holder parse(std::string_view node);
};

/// The SQL of one node. Each query is one transaction, so that it works behind a pooler. A value, for any thread.
class Statements {
 public:
  /// `node` names this process. The tables are looked for in `schema` first, unless that is empty.
  Statements(std::string_view node, std::string_view schema);

  /// Listens. Returns `process`, and `prepares`, which says that transactions may be prepared and so never notify.
  [[nodiscard]] std::string greet() const;
  /// Returns `old`, `hides`, and `revoke`: the statement that takes rights from `roles`, which should not have them.
  /// Also returns the lease's `node` and `until`, and `split`: whether a node has run reportSplit in the last 15 s.
  [[nodiscard]] std::string inspect() const;
  /// Notifies all nodes that this one is not connected to the node with the lease.
  [[nodiscard]] std::string reportSplit() const;

  /// Takes the lease if it is free or this node's, with `expired` also if it has run out, and with `yielded` also if
  /// its node yields it. Returns `taken`, `restored`, and `emptied`, which says that `sse_offset` has no row.
  [[nodiscard]] std::string takeLease(bool expired, bool yielded) const;
  [[nodiscard]] std::string repairOffset() const;

  /// Returns `upto`, `server` and `ahead` in at least one row. `ahead` says that the cursor is of another history.
  /// Rows of the page also have `id`, `key`, `at_us`, `age`, `channel`, `event`, `data`, and `found`, which is more
  /// than their number if the page was cut for its size. A row that cannot be fetched has a `flaw` and no texts.
  /// `converts`: the database's encoding may have characters that UTF-8 lacks.
  [[nodiscard]] std::string readPage(const Cursor& cursor, bool converts) const;

  /// Deletes `rows`, copies the refused ones to `sse_refused`, and writes `lease` unless that is null. Returns `held`,
  /// which says that it was written, and `stuck`, which says that rows are there and were not deleted.
  [[nodiscard]] std::string save(const Settled& rows, const Lease* lease) const;

 private:
  [[nodiscard]] std::string transaction(std::string_view isolation, const std::string& statements) const;

  std::string node_;
  std::string is_own_;       // an SQL condition: this process has the lease
  std::string search_path_;  // a statement, or nothing
};

}  // namespace sse::postgres
