#include "api/export/log_cursor.h"

#include <algorithm>

namespace sse::api {

LogCursor::LogCursor(const channel::Journal& journal)
    : journal_(journal), base_(journal.names().base()), oldest_(base_), position_(base_) {
  extend();
}

void LogCursor::extend() {
  if (base_ != 0) until_ = journal_.head();
}

Scan::Need LogCursor::need() const {
  if (atEnd()) return {};
  return {Scan::Need::Kind::Page, position_, until_};
}

Result<void> LogCursor::pass(const Scan::LogPage& page) {
  if (journal_.names().base() != base_) {
    return Error{Code::Conflict, "log: the event log was replaced or lost events during the scan; start again"};
  }
  if (page.failed || page.upto <= position_) {
    return Error{Code::Unavailable, "log: storage is unavailable, so its events cannot be read; retry later"};
  }
  oldest_ = std::max(oldest_, page.lost);
  position_ = page.upto;
  return {};
}

unsigned LogCursor::percent() const {
  if (atEnd()) return 100;
  const auto start = std::min(oldest_, position_);
  return static_cast<unsigned>(100 * (position_ - start) / (until_ - start));
}

}  // namespace sse::api
