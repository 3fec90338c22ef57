#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "shared/postgres/rows.h"
#include "sse/event.h"

namespace sse::postgres::transport {

/// The kinds of an `sse_log_row` that is not an event.
enum class RowKind : std::int8_t { Presence = -1, Lookup = -2, Lost = -3, Upto = -4, More = -5 };

/// A presence update or a lookup, which is sent to all nodes but not stored in the log.
struct Notice {
  RowKind kind;
  std::string text;
};

/// The decoded result of `sse_log_feed` or `sse_log_page`.
struct ReadResult {
  static ReadResult of(const Rows& rows, const Tag& epoch);

  EventBatch batch;
  std::vector<Notice> notices;
  std::uint64_t last_notice = 0;
  std::uint64_t lost = 0;
  std::uint64_t upto = 0;
  bool has_more = false;
  std::uint64_t newest = 0;  ///< the end of the log; set only with `has_more`
};

}  // namespace sse::postgres::transport
