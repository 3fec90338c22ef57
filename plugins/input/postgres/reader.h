#pragma once

#include <string>

#include "input/postgres/inspector.h"
#include "input/postgres/page_publisher.h"
#include "input/postgres/settled_rows.h"
#include "input/postgres/statements.h"
#include "shared/postgres/connection.h"
#include "sse/messages.h"

namespace sse::postgres {

/// Reads a page of rows from the outbox table `sse_events`, publishes the rows, deletes them, and repeats. It does so
/// only while this node holds the *lease*, an expiring lock in the table `sse_offset` that selects one node as the
/// reader. Owned by the Database, which keeps the connection open. [control]
///
/// Invariant: it deletes a row only after it has read that exact row, and the row is safely published or rejected.
class Reader {
 public:
  static constexpr Duration kLease{10'000};  ///< must match the lease duration in statements.cc
  static constexpr Duration kRenew{3'000};
  static constexpr Duration kPoll{5};              ///< poll interval while events are arriving
  static constexpr Duration kPollUnnotified{100};  ///< poll interval if notifications do not work
  /// After this long without events, the reader waits for notifications and polls only at this interval.
  static constexpr Duration kQuiet{1'000};
  static constexpr Duration kStalled{5'000};  ///< if one page takes this long, other nodes may take the lease
  static constexpr Duration kReview{5'000};   ///< interval between Inspector checks, and between full table scans

  Reader(Host& host, Connection& connection, const Statements& statements);

  /// Called when the connection has opened. `notified` is true if LISTEN/NOTIFY works on it.
  void begin(bool notified);
  /// Called when the connection is lost.
  void interrupt();
  /// Called when a transaction with events has committed.
  void wake();
  /// Releases the lease once the current page is published.
  void leave();

 private:
  void step();
  void stepAt(Clock::time_point when);
  void inspect();
  void takeLease();
  void repairOffset();
  void read();
  void receive(const Rows& rows);
  void save(const Lease& lease);
  void hold(bool holds);
  void rewind();
  [[nodiscard]] Lease wantedLease() const;
  [[nodiscard]] bool hasRowsToDelete() const { return settled_.due(cut_off_); }
  [[nodiscard]] Duration pollEvery() const { return notified_ ? kPoll : kPollUnnotified; }
  [[nodiscard]] Clock::time_point now() const { return host_.loop().now(); }

  Host& host_;
  Connection& connection_;
  const Statements& statements_;
  PagePublisher page_;
  Inspector inspector_;
  Gauge& reading_;
  Gauge& lag_;
  Gauge& kept_;
  bool begun_ = false;
  bool notified_ = false;
  bool leaving_ = false;
  bool holds_ = false;
  bool cut_off_ = false;  ///< this node is cut off from its peers, so published rows stay in the table
  Lease lease_;           ///< the lease as it was last written to the database
  Cursor cursor_;
  std::string server_;  ///< the server that `cursor_` belongs to
  SettledRows settled_;
  Clock::time_point polite_until_{};  ///< another node's lease is not taken over before this time
  Clock::time_point renewed_at_{};
  Clock::time_point event_at_{};   ///< time of the last non-empty page or wake-up
  Clock::time_point page_at_{};    ///< when the current page was read
  Clock::time_point oldest_at_{};  ///< when the first row of the current page was written
  Clock::time_point due_{};        ///< when to read the next page or try to acquire the lease
  Clock::time_point pass_due_{};
  Clock::time_point inspection_due_{};
  Registration timer_;
  Registration reach_changed_;
};

}  // namespace sse::postgres
