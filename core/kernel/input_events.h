#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/node.h"
#include "channel/submission.h"
#include "kernel/append_notifier.h"
#include "sse/bus.h"
#include "sse/host.h"
#include "sse/loop.h"

namespace sse::kernel {

/// What is behind Host::publish: appends the events of one turn together, and answers when each is safe. Owned by the
/// node, which has one only with an input plugin. Lives on the control thread.
class InputEvents {
 public:
  static constexpr Duration kPatience{10'000};  ///< for the peers; then the plugin is told to repeat the event

  struct Parts {
    const api::Node& node;
    AppendNotifier& appends;
    Bus& bus;
    Loop& control;
    std::size_t most_bytes;  ///< of an event's data
  };
  explicit InputEvents(const Parts& parts);

  /// As Host::publish, for the plugin `owner`.
  void publish(std::string_view owner, const Publication& event, std::string_view key, Host::Published done);

 private:
  struct Waiting {
    Identity id;
    Clock::time_point until;
    Host::Published done;
  };

  [[nodiscard]] Result<void> check(const Publication& event) const;
  void flush();
  void answer(const channel::Submission& submission, Host::Published done);
  void settle();

  const Parts parts_;
  std::vector<channel::Submission> submissions_;
  std::vector<Host::Published> answers_;
  std::deque<Waiting> waiting_;  ///< for the peers, in the order of the calls
  std::uint64_t acknowledged_ = 0;
  Registration timer_;
  Registration acknowledgements_;
};

}  // namespace sse::kernel
