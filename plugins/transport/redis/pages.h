#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "sse/host.h"
#include "sse/messages.h"
#include "transport/redis/batch_log.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Reads older events for clients, few pages at a time: Redis does nothing else while it reads one, and publishes must
/// not wait for thousands of clients that return together. Owned by the plugin, lives on the control thread.
///
/// Each new run may ask for its channel's first page, which has only the broadcasts, and two of these a round trip
/// would be too few. So first pages have a lane of their own, with many under way. Redis sends only small ones there,
/// and the others are asked for again.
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
  };
  struct Lane {
    int room = 0;  ///< for more pages under way
    std::deque<Request> waiting = {};
  };

  void askWaiting();
  void ask(Lane& lane, const Request& request);
  void readBatches(Lane& lane, const Request& request);
  void readEntries(Lane& lane, const Request& request);
  /// Returns what must be requested next if the page was not small, or if the search for `last` is unfinished.
  static std::optional<Request> remainderOf(Request request, const redisReply& reply);
  void answer(std::uint64_t ticket, const Identity& after, const Result<Reply>& reply);

  Host& host_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  BatchLog* batches_ = nullptr;
  Lane full_{.room = 2};
  Lane small_{.room = 64};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::redis
