#pragma once

#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/waiting_requests.h"
#include "channel/journal.h"
#include "sse/loop.h"

namespace sse::api {

/// Queues requests whose patterns have no view in the journal yet. A *view* is a log of the events of all channels that
/// match a pattern. Finding a pattern's events can be slow, so the requests are processed round-robin in time slices,
/// between which the loop serves other clients. Requests with long channel lists also wait here, because they are
/// expensive to parse. Owned by an event loop's Api, and used only on that loop.
class ViewQueue {
 public:
  static constexpr Duration kSlice{4};
  static constexpr Duration kTimeout{10'000};

  ViewQueue(channel::Journal& journal, const WaitingRequests& waiting, Loop& loop)
      : journal_(journal), waiting_(waiting), loop_(loop) {}

  /// Returns true if `query` is expensive to parse and this loop iteration's time slice is used up. The request should
  /// then wait in the queue, with no channels. [loop]
  [[nodiscard]] bool mustWaitToParse(std::string_view query) const;
  /// Builds views for the rest of the current time slice. Returns true if the channels are ready to be joined. [loop]
  [[nodiscard]] bool prepare(const std::vector<std::string>& channels) { return prepare(channels, loop_.now()); }
  /// Continues building views in later loop iterations for the request that waits with `ticket`. Calls `done` once,
  /// with false if kTimeout has elapsed or the client has disconnected. Partial results are kept for a retry. [loop]
  void add(WaitingRequests::Ticket ticket, std::vector<std::string> channels, std::function<void(bool ready)> done);

 private:
  struct Waiting {
    WaitingRequests::Ticket ticket;
    std::vector<std::string> channels;
    std::function<void(bool)> done;
    Clock::time_point until;
  };

  bool prepare(const std::vector<std::string>& channels, Clock::time_point began);
  void work();

  channel::Journal& journal_;
  const WaitingRequests& waiting_;
  Loop& loop_;
  std::deque<Waiting> queue_;
  Registration timer_;
};

}  // namespace sse::api
