#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/waiting_requests.h"
#include "channel/journal.h"
#include "net/event_loop.h"

namespace sse::api {

/// Queues requests whose patterns have no view in the journal yet. A *view* is a log of the events of all channels that
/// match a pattern. Finding a pattern's events can be slow, so the requests take turns as bulk work. Owned by an event
/// loop's Api, and used only on that loop.
class ViewQueue {
 public:
  static constexpr Duration kTimeout{10'000};

  ViewQueue(channel::Journal& journal, const WaitingRequests& waiting, net::EventLoop& loop)
      : journal_(journal), waiting_(waiting), loop_(loop) {}

  /// Builds views until the loop is late. Returns true if the channels are ready to be joined. [loop]
  [[nodiscard]] bool prepare(const std::vector<std::string>& channels);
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

  void post(std::shared_ptr<const Waiting> request);

  channel::Journal& journal_;
  const WaitingRequests& waiting_;
  net::EventLoop& loop_;
  net::WorkQueue queue_{loop_.scheduler(), net::Work::CatchUp, net::LockUse::Constant};
};

}  // namespace sse::api
