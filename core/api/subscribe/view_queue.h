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

/// The requests whose patterns are new to the journal. Finding the events of a pattern may take long, so they take
/// turns, in slices between which the loop serves everybody else. So do requests with long lists of channels, which are
/// expensive even to parse. Owned by the loop's Api, lives on its loop.
class ViewQueue {
 public:
  static constexpr Duration kSlice{4};
  static constexpr Duration kPatience{10'000};

  ViewQueue(channel::Journal& journal, const WaitingRequests& waiting, Loop& loop)
      : journal_(journal), waiting_(waiting), loop_(loop) {}

  /// Returns true if `query` is expensive to parse and this turn's slice is over. The request should then wait in the
  /// queue, with no channels. [loop]
  [[nodiscard]] bool mustWaitToParse(std::string_view query) const;
  /// Works for the rest of this turn's slice. True if the channels can be joined without delay. [loop]
  [[nodiscard]] bool prepare(const std::vector<std::string>& channels) { return prepare(channels, loop_.now()); }
  /// Goes on in later turns for the request that waits with `ticket`. Calls `done` once; false: kPatience is over, or
  /// the client has gone. What was found until then serves its next try. [loop]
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
