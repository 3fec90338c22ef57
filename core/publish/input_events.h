#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "publish/appender.h"
#include "sse/host.h"
#include "sse/transport.h"

namespace sse::publish {

/// What is behind Host::publish: appends the events of one turn together, and answers when each is safe. Owned by the
/// node, which has one only with an input plugin. Lives on the control thread.
///
/// A log knows a key for two minutes, and an outage may last longer. So after a failure or a pause the journal first
/// reads the log to its end, and is then asked for the keys. After a pause alone, that may take a second at most.
class InputEvents {
 public:
  struct Parts {
    Appender& appender;  ///< the control thread's
    Guarantees transport;
    std::size_t most_bytes;  ///< of an event's data
  };
  explicit InputEvents(const Parts& parts) : parts_(parts) {}

  /// As Host::publish, for the plugin `owner`.
  void publish(std::string_view owner, const Publication& event, std::string_view key, Host::Published done);

 private:
  [[nodiscard]] Result<void> check(const Publication& event) const;
  void flush();
  void append();
  void refuse();

  const Parts parts_;
  Submissions submissions_;
  std::vector<Host::Published> answers_;
  bool failed_ = false;  ///< the log has not taken an event, and has not been read to its end since
  Registration patience_;
  Clock::time_point current_until_;  ///< the log knows the keys of all events that the journal lacks
};

}  // namespace sse::publish
