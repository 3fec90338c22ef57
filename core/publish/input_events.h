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

  const Parts parts_;
  Submissions submissions_;
  std::vector<Host::Published> answers_;
};

}  // namespace sse::publish
