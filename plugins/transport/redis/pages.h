#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/messages.h"
#include "transport/redis/batch_log.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Reads older events for clients, a few pages at a time. Redis does nothing else while it reads a page, and publishes
/// must not wait for thousands of clients that reconnect together.
///
/// Each new run may request its channel's first page, which usually has only the broadcasts. The main queue (`full_`)
/// allows two requests in flight, which is too few for that. First pages can therefore use a second queue (`small_`)
/// with many requests in flight. If such a page turns out to be large, Redis does not return it, and the request moves
/// to the main queue.
///
/// After a deploy, thousands of clients each resume with a few events, and two requests per round trip would leave
/// Redis idle. While pages are small, the main queue therefore has more slots (`extra_`), which also return only small
/// pages. Owned by the plugin. [control]
class Pages {
 public:
  explicit Pages(Host& host) : host_(host) {}
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;

  void read(const OlderEventsWanted& wanted);
  /// Reads from `log` via `session` from now on. Without a session, all requests fail. `batches` is null for a log
  /// without batches, and otherwise stays valid until the next call. [control]
  void use(std::shared_ptr<Session> session, const Tag& log, BatchLog* batches);

 private:
  struct Request {
    OlderEventsWanted wanted;
    Clock::time_point received;
    bool is_follow_up = false;  ///< see remainderOf
  };
  struct Lane {
    int free_slots = 0;  ///< how many more requests may be in flight
    std::deque<Request> waiting = {};
  };

  void startWaiting();
  [[nodiscard]] bool mayUseExtraSlot() const;
  /// Starts the first request of `queue` in a slot of `lane`.
  void startNext(Lane& lane, std::deque<Request>& queue);
  void readBatches(Lane& lane, const Request& request);
  void readEntries(Lane& lane, const Request& request);
  /// Returns the follow-up request if the page was too large for its slot, or if a search for `?last=N` is unfinished.
  static std::optional<Request> remainderOf(Request request, const redisReply& reply);
  void followUp(Request request);
  void finish(const Lane& lane, OlderEventsRead page);

  Host& host_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  BatchLog* batches_ = nullptr;
  Lane full_{.free_slots = 2};
  Lane small_{.free_slots = 64};
  Lane extra_{.free_slots = 14};  ///< serves the queue of `full_`
  bool was_page_small_ = false;   ///< describes the last page of the main queue
  Lifetime alive_;
};

}  // namespace sse::redis
