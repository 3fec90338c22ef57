#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "input/postgres/statements.h"
#include "shared/lifetime.h"
#include "shared/postgres/connection.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Publishes outbox rows one *page* (the result of one query) at a time, and retries those that the node temporarily
/// cannot accept. It remembers recently published rows and skips them, because after a database crash they may be read
/// again at any later time. Owned by the Reader. [control]
///
/// A channel's current value must be its last row. For example, if the event log rejects `price 1`, stores `price 2`
/// and then stores the retry of `price 1`, `price 2` is published again, with an idempotency key that is the same on
/// every node.
///
/// Neither applies with the postgres transport, which stores rows in order and detects duplicates itself. A failover
/// can lose an event and keep its row, so only the database knows what has been published.
class PagePublisher {
 public:
  static constexpr Duration kAgain{500};
  static constexpr std::size_t kRemembered = 20'000;  ///< minimum number of recent rows to remember

  /// `done` is called when every row of a page is published or permanently rejected, but never from within `begin`.
  PagePublisher(Host& host, std::function<void(const Settled& page)> done);

  /// Starts publishing a result of Statements::readPage, which must contain at least one row.
  void begin(const Rows& rows);
  /// Abandons the page. Rows that are in flight may still be published.
  void cancel();
  [[nodiscard]] bool busy() const { return current_.has_value(); }
  /// Returns true if the current page can never be stored on `server`, and must be read again. See OutboxFence.
  [[nodiscard]] bool isBoundToOtherServer(const std::string& server) const {
    return shares_database_ && busy() && page_.server != server;
  }

 private:
  struct Row {
    std::string id;
    std::string key;
    Publication event;
    bool settled = false;
    std::string event_id = {};  ///< empty until the row is published
  };

  void offer();
  void settle(Row& row, const Result<std::string>& outcome);
  /// Called for each outcome, including those of abandoned pages.
  void noteOutcome(const std::string& key, const Result<std::string>& outcome);
  void remember(const std::string& key, const std::string& event_id);
  /// Returns the event ID of the published row with this idempotency key, or an empty string if it is not remembered.
  [[nodiscard]] std::string recall(const std::string& key) const;
  /// Marks a channel's last row to be published again if an earlier row was stored after it and replaced its value.
  /// Returns true if any row has to be published again.
  bool reopenOvertakenValues();
  void end();
  /// Reports the rejected rows of the page in the metric and in /status, and at most once a minute in the log.
  void reportRejected();

  Host& host_;
  const std::function<void(const Settled&)> done_;
  const bool shares_database_;  ///< the event log is in the same database as the outbox
  Counter& published_;
  Counter& refused_;
  Lifetime alive_;
  std::optional<Lifetime> current_;  ///< exists while a page is being published
  std::vector<Row> rows_;
  std::size_t open_ = 0;       ///< number of the current page's publishes in flight
  std::size_t in_flight_ = 0;  ///< the same, including abandoned pages
  Settled page_;
  std::string problem_;                                 ///< why a row has to be retried
  std::unordered_map<std::string, std::string> newer_;  ///< event IDs of published rows, by idempotency key
  std::unordered_map<std::string, std::string> older_;
  StandingWarnings warnings_;
  bool warned_ = false;
  std::size_t unlogged_rejections_ = 0;
  Clock::time_point next_rejection_log_ = Clock::time_point::min();
  Registration timer_;
};

}  // namespace sse::postgres
