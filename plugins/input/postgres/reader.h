#pragma once

#include <string>

#include "input/postgres/connection.h"
#include "input/postgres/inspector.h"
#include "input/postgres/page_publisher.h"
#include "input/postgres/settled_rows.h"
#include "input/postgres/statements.h"
#include "sse/messages.h"

namespace sse::postgres {

/// Reads the table while this node has the lease: a page, its publishes, their deletion, and the next page. Owned by
/// the Database, which keeps the connection open. [control]
///
/// Always holds: it deletes a row only if it has read that very row, and the row is safely published or refused.
class Reader {
 public:
  static constexpr Duration kLease{10'000};  ///< as the statements have it
  static constexpr Duration kRenew{3'000};
  static constexpr Duration kPoll{5};              ///< while events come
  static constexpr Duration kPollUnnotified{100};  ///< where notifications do not arrive
  static constexpr Duration kQuiet{1'000};         ///< without an event; then it sleeps, and polls so often
  static constexpr Duration kStalled{5'000};       ///< by one page; then it yields the lease
  static constexpr Duration kReview{5'000};        ///< between inspections, and between passes over the whole table

  Reader(Host& host, Connection& connection, const Statements& statements);

  /// The connection is open. `notified`: notifications arrive by it.
  void begin(bool notified);
  /// The connection is gone.
  void interrupt();
  /// A transaction with events has committed.
  void wake();
  /// Gives the lease up when the page under way is published.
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
  bool cut_off_ = false;  ///< as ReachChanged says
  Lease lease_;           ///< as it was written last
  Cursor cursor_;
  std::string server_;  ///< that the cursor is of
  SettledRows settled_;
  Clock::time_point polite_until_{};  ///< no lease of another node is taken before
  Clock::time_point renewed_at_{};
  Clock::time_point event_at_{};   ///< when the last page had rows
  Clock::time_point page_at_{};    ///< when the page under way was read
  Clock::time_point oldest_at_{};  ///< when its first row was written
  Clock::time_point due_{};        ///< of the next page, or of the next try for the lease
  Clock::time_point pass_due_{};
  Clock::time_point inspection_due_{};
  Registration timer_;
  Registration reach_changed_;
};

}  // namespace sse::postgres
