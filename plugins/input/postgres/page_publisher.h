#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "input/postgres/connection.h"
#include "input/postgres/statements.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {

/// Publishes the rows of one page after the other, and repeats those for which the node has no room. It remembers the
/// newest rows that it has published and leaves them out: after a crash of the database they may be read again, however
/// much later. Owned by the Reader. [control]
///
/// A channel's current value has to be its last row. Example: the log refuses `price 1`, takes `price 2`, and then the
/// repeat of `price 1`. So `price 2` is published once more, under a key that every node would choose.
class PagePublisher {
 public:
  static constexpr Duration kAgain{500};
  static constexpr std::size_t kRemembered = 20'000;  ///< rows, at least

  /// `done` is called when each row of a page is published or refused for good, never from within `begin`.
  PagePublisher(Host& host, std::function<void(const Settled& page)> done);

  /// `rows` are those of Statements::readPage, and at least one.
  void begin(const Rows& rows);
  /// Gives the page up. Rows that are on their way may still be published.
  void cancel();
  [[nodiscard]] bool busy() const { return current_ != nullptr; }

 private:
  struct Row {
    std::string id;
    std::string key;
    Publication event;
    bool settled = false;
    std::string event_id = {};  ///< empty: it is not published
  };

  void offer();
  void settle(Row& row, const Result<std::string>& outcome);
  void remember(const std::string& key, const std::string& event_id);
  /// The id of the row's event; empty if it is not remembered.
  [[nodiscard]] std::string recall(const std::string& key) const;
  /// True if rows have to be offered again.
  bool reopenOvertakenValues();
  void end();
  /// Reports the rejected rows of the page in the metric and in /status, and at most once a minute in the log.
  void reportRejected();

  Host& host_;
  const std::function<void(const Settled&)> done_;
  Counter& published_;
  Counter& refused_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::shared_ptr<bool> current_;  ///< exists while a page is under way
  std::vector<Row> rows_;
  std::size_t open_ = 0;  ///< rows without an answer
  Settled page_;
  std::string problem_;                                 ///< why a row has to be repeated
  std::unordered_map<std::string, std::string> newer_;  ///< from a row's key to its event's id
  std::unordered_map<std::string, std::string> older_;
  StandingWarnings warnings_;
  bool warned_ = false;
  std::size_t unlogged_rejections_ = 0;
  Clock::time_point next_rejection_log_ = Clock::time_point::min();
  Registration timer_;
};

}  // namespace sse::postgres
