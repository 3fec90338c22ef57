#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "publish/appender.h"
#include "sse/host.h"
#include "sse/transport.h"

namespace sse::publish {

/// Implements Host::publish for input plugins. It appends the events of one loop iteration as a batch, and reports each
/// as published once the event log has stored it or all connected peers have it. Owned by the node, which creates one
/// only if it has an input plugin. Used on the control thread.
///
/// An event log remembers an idempotency key for two minutes, but an outage can last longer, and the log would then
/// store a retried event twice. After a failure or an idle period, the journal therefore first catches up with the log,
/// and the keys are then looked up in the journal. After an idle period without a failure, events wait at most one
/// second for the journal to catch up.
class InputEvents {
 public:
  struct Parts {
    Appender& appender;  ///< the control thread's Appender
    Guarantees transport;
    std::size_t max_bytes;  ///< maximum size of an event's data
  };
  explicit InputEvents(const Parts& parts) : parts_(parts) {}

  /// Implements Host::publish for the plugin named `owner`. Calls `done` once, asynchronously, with the event's ID or
  /// an error.
  void publish(std::string_view owner, const Publication& event, std::string_view key, Host::Published done);

 private:
  [[nodiscard]] Result<void> check(const Publication& event) const;
  [[nodiscard]] Result<channel::EntryRef> entryOf(std::string_view owner, const Publication& event,
                                                  std::string_view key);
  [[nodiscard]] bool keepsValues() const { return parts_.appender.shared().journal.values() != nullptr; }
  void flush();
  void append(bool has_caught_up);
  void refuse();

  const Parts parts_;
  Submissions submissions_;
  std::vector<Host::Published> answers_;
  bool failed_ = false;  ///< an append has failed, and the journal has not caught up with the log since
  /// Set from a filter's exception to the end of the loop iteration. The input retries that event, so the events after
  /// it must fail too, or they would overtake it.
  std::optional<Error> filter_failure_;
  /// When all of `submissions_` expire, if the node keeps current values. While this process is suspended, another node
  /// can take over the input and publish newer values, which these events must not replace. Events that are not values
  /// expire too, because they would otherwise overtake the values that have to be retried.
  Clock::time_point stale_at_;
  Registration timeout_;
  /// Until this time, an append need not catch up with the event log first: the log still remembers the idempotency
  /// keys of all events that the journal lacks.
  Clock::time_point current_until_;
};

}  // namespace sse::publish
