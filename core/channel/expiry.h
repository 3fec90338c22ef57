#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>

#include "sse/result.h"

namespace sse::channel {

/// Specifies when it is too late to append an event. By then its publisher may have given up on the request and made a
/// newer change elsewhere, which the event would undo. By default an event never expires. [any]
struct Expiry {
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::int64_t kNoDeadline = std::numeric_limits<std::int64_t>::max();

  /// The request's `Publish-Deadline`, in Unix milliseconds.
  std::int64_t deadline_ms = kNoDeadline;
  /// Set for changes to current values, and for all events of input plugins on a node that keeps such values. If the
  /// event is still not appended at this time, the process is assumed to have been suspended.
  TimePoint stale_at = TimePoint::max();

  /// Returns false if the event cannot expire. Reads no clock.
  [[nodiscard]] bool isSet() const { return deadline_ms != kNoDeadline || stale_at != TimePoint::max(); }
  /// Returns `deadlineError()` or `pauseError()` if the event has expired by now, and null otherwise.
  [[nodiscard]] std::shared_ptr<const Error> check() const;
};

/// The errors of expired events, both Code::Unavailable. Each is a single object, so callers can compare pointers.
/// [any]
[[nodiscard]] const std::shared_ptr<const Error>& deadlineError();
[[nodiscard]] const std::shared_ptr<const Error>& pauseError();

}  // namespace sse::channel
