#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace sse::postgres {

constexpr int kPageRows = 1000;

/// This node's read position in the table. A *window* consists of the rows that are visible in the snapshot `upto` but
/// not in `past`, that is, those committed between the two. It is read in pages, ordered by ID. A long-running
/// transaction therefore delays no others, and its rows appear in the window in which it commits.
///
/// The cursor is only an optimization. Deletions do not depend on it, so a wrong cursor cannot lose rows.
struct Cursor {
  std::string past = "1:1:";  ///< a pg_snapshot as text; in this initial one, no row is visible
  std::string upto = "1:1:";
  std::string last = "0";  ///< the ID of the last row that was read in this window

  /// Returns true if the window has been read completely, so that the next page starts a new one.
  [[nodiscard]] bool between() const { return past == upto; }
};

/// Rows that were published or rejected, and can be deleted. IDs may be reused after a failover or a TRUNCATE, so the
/// rows are also identified by their server and write time.
struct Settled {
  std::string ids = {};  ///< comma-separated row IDs, such as "7,8,9"
  std::size_t count = 0;
  std::string server = "0";
  std::int64_t newest_us = 0;                       ///< write time of the newest row, in Unix microseconds
  std::map<std::string, std::string> refused = {};  ///< the reason for each rejection, by row ID

  /// `other` must be from the same server.
  void add(const Settled& other);
};

/// The *lease* is an expiring lock in the table `sse_offset`, and only its holder reads the events. This is the state
/// that the holder writes when it renews or releases the lease.
struct Lease {
  enum class Hold : std::uint8_t {
    Firm,
    Yielding,  ///< the holder cannot deliver events, so a node that can may take over immediately
    GivenUp,
  };
  Hold hold = Hold::Firm;
  bool asleep = false;   ///< the holder is idle, and wants a NOTIFY for new rows
  std::string log = {};  ///< the epoch of the node's event log; empty without a persistent transport

  bool operator==(const Lease&) const = default;
};

/// The node that has the lease. `sse_offset.node` names it as `NAME PROCESS[ log=EPOCH][ yields]`.
struct Holder {
  std::string name = {};
  std::string process = {};  ///< the epoch of the holder's process; empty if no node has the lease
  std::string log = {};      ///< the epoch of the holder's event log, or empty

  static Holder parse(std::string_view node);
};

/// Builds the SQL for one node. Each query is a single transaction, so that it works through a connection pooler. A
/// value type that any thread may use.
class Statements {
 public:
  /// `node` names this process. The tables are looked for in `schema` first, unless that is empty.
  Statements(std::string_view node, std::string_view schema);

  /// Returns the row for `checkSetup`.
  [[nodiscard]] std::string describeSetup() const;
  /// Runs LISTEN. Returns the backend's `process` ID, and `prepares`: whether prepared transactions, which cannot
  /// notify, are enabled.
  [[nodiscard]] std::string greet() const;
  /// Returns `old` (the schema is outdated), `roles` that have privileges that they should not have, and `revoke`, the
  /// statement that revokes those. If row security may hide rows, `policies` has the statements that reveal them. If
  /// the node has fallen back to `public`, `skipped_schema` is the one that has no outbox for `node_role`.
  /// Also returns the lease's `node` and `until`, and `split`: whether a node has run reportSplit in the last 15 s.
  [[nodiscard]] std::string inspect() const;
  /// Notifies all nodes that this one is not connected to the node with the lease.
  [[nodiscard]] std::string reportSplit() const;

  /// Acquires the lease if it is free or already this node's. `expired` and `yielded` also allow taking over an expired
  /// or a yielded lease. Returns `taken`, `restored` (the tables come from a dump) and `emptied` (`sse_offset` has no
  /// row).
  [[nodiscard]] std::string takeLease(bool expired, bool yielded) const;
  [[nodiscard]] std::string repairOffset() const;

  /// Returns at least one row, with `upto`, `server` and `ahead`. `ahead` means that the cursor is beyond the server's
  /// current snapshot, so it belongs to a different transaction history. Event rows also have `id`, `key`, `at_us`,
  /// `age`, `channel`, `event`, `data` and `found`, which exceeds the row count if the size limit truncated the page. A
  /// row that cannot be fetched has a `flaw` instead of its text columns. Set `converts` if the database's encoding may
  /// have characters without a UTF-8 equivalent.
  [[nodiscard]] std::string readPage(const Cursor& cursor, bool converts) const;

  /// Deletes `rows`, copies the rejected ones to `sse_refused`, and writes `lease` unless it is null. Returns `held`
  /// (the lease was written), `stuck` (some of the rows exist but were not deleted) and `server`.
  [[nodiscard]] std::string save(const Settled& rows, const Lease* lease) const;

 private:
  [[nodiscard]] std::string transaction(std::string_view isolation, const std::string& statements) const;

  std::string node_;
  std::string is_own_;       // an SQL condition: this process has the lease
  std::string search_path_;  // the SQL statements that set the search path and `sse.schema`
};

}  // namespace sse::postgres
