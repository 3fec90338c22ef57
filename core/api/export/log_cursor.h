#pragma once

#include <cstdint>

#include "api/export/scan.h"
#include "channel/journal.h"

namespace sse::api {

/// How far a Scan has read the event log. Without an event log, it is always at its end. Owned by the Scan.
class LogCursor {
 public:
  /// Starts at the beginning of the event log. The end is the journal's newest position at the time of this call.
  explicit LogCursor(const channel::Journal& journal);

  /// Moves the end to the journal's newest position.
  void extend();
  [[nodiscard]] bool atEnd() const { return position_ >= until_; }
  [[nodiscard]] Scan::Need need() const;
  /// Returns true if the log evicted events before `page` could include them. Call it before `pass`.
  [[nodiscard]] bool isOvertaken(const Scan::LogPage& page) const { return page.lost > position_; }
  /// Advances past `page`. Returns Code::Unavailable if the page could not be read, and Code::Conflict if another log
  /// has replaced this one.
  [[nodiscard]] Result<void> pass(const Scan::LogPage& page);
  [[nodiscard]] unsigned percent() const;

 private:
  const channel::Journal& journal_;
  const std::uint64_t base_;  ///< journal position at which the event log's numbering begins; 0 without a log
  std::uint64_t oldest_;      ///< the log has no events up to this position
  std::uint64_t position_;
  std::uint64_t until_ = 0;
};

}  // namespace sse::api
