#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "access/writer_quota.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/publish/publish_handler.h"
#include "api/subscribe/subscribe_handler.h"
#include "sse/channel_protocol.h"

namespace sse::api {

/// Executes the steps with which a ChannelProtocol handles a request. The steps are defined in sse/channel_protocol.h:
/// a Change inspects a channel and chooses the next step, an Edit modifies the channel, a Reading reads its events, and
/// a Reply ends the request. Owned by an event loop's Api, and used only on that loop.
///
/// An Edit is stored as a mark that records how far its node had read. It takes effect only if the channel has had no
/// other Edit since then. Otherwise, the Edit has lost a conflict, and Change::decide is called again. Each loop has at
/// most one Edit per channel in flight to the event log.
///
/// A node with high latency to the event log would lose every conflict with a busy node that is closer. A request that
/// has been losing for a while therefore appends a PauseMark. Every other request then waits once, for a few of the
/// distant node's round trips.
class ChangeHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Node& node;
    Authorizer& authorizer;
    const ErrorResponder& errors;
    const PublishHandler& publishes;
    publish::Appender& appender;
    SubscribeHandler& subscribes;
    WaitingRequests& waiting;
    stream::Streamer& streamer;
    net::EventLoop& loop;
  };
  explicit ChangeHandler(const Parts& parts);

  /// Handles a request. `first` calls the plugin and returns the first step. `caller` is the auth plugins' decision on
  /// the request's token. [loop]
  void answer(const Request& request, const Decision& caller, const std::function<Next()>& first);

  /// How long a request is retried while its Edits conflict with others.
  static constexpr Duration kLongestTry{10'000};
  /// A request that needs more steps than this continues as bulk work when the loop is late.
  static constexpr int kUsualSteps = 8;

 private:
  struct Task;
  using Shared = std::shared_ptr<Task>;
  using Step = std::optional<Next>;  ///< nullopt if the request is finished or waiting

  void run(const Request& request, const Shared& task, const std::function<Step()>& first);
  Step inspect(const Request& request, const Shared& task, Change&& change);
  Step decide(const Request& request, const Shared& task, Change&& change);
  /// Charges the body to the quota for as long as the request may wait for the event log. Returns false if the quota is
  /// exhausted.
  [[nodiscard]] bool holdBody(const Request& request, Task& task) const;
  /// Suspends the request and returns a callback. Passing true resumes with `change`; passing false responds with 503.
  std::function<void(bool)> later(const Request& request, const Shared& task, Change change);
  Step edit(const Request& request, const Shared& task, Change&& change, Edit&& edit,
            const channel::ChannelState& state);
  [[nodiscard]] Result<void> checkHeadroom(const Request& request, const Task& task, std::string_view channel,
                                           const Edit& edit, const channel::ChannelState& state) const;
  void awaitEdit(const Request& request, const Shared& task, Change&& change, Edit&& edit, channel::EntryRef entry);
  /// Calls `then` when a request whose Edit has lost a conflict may retry: at once if the channel has changed, and
  /// otherwise after a backoff. The channel stays busy meanwhile, so that waiting requests keep their order.
  void backOff(const Shared& task, const std::string& channel, std::function<void()> then);
  void resumeWaiting(const std::string& channel, std::list<std::function<void(bool)>> waiting);
  Step edited(const Shared& task, const Change& change, const Edit& edit, const channel::Submission& outcome) const;
  /// Call this when the request's Edit has lost a conflict. `trip` is the round-trip time of that attempt.
  void askForPause(Task& task, const std::string& channel, Clock::duration trip) const;
  void pause(const Request& request, const Shared& task, Change change, Duration time);
  void delay(const Shared& task, Duration time, std::function<void()> then);
  void read(const Request& request, const Shared& task, Reading reading);
  [[nodiscard]] bool isPrivate(const Request& request, const Decision& decision, const std::string& channel) const;

  const Parts parts_;
  net::WorkQueue long_requests_{parts_.loop.scheduler(), net::Work::CatchUp};
  /// For each channel with an Edit in flight to the event log, the callbacks (see `later`) of the waiting requests.
  std::map<std::string, std::list<std::function<void(bool)>>, std::less<>> busy_;
  std::map<const Task*, Registration> paused_;
};

/// Writes the response of a protocol plugin. `filtered` is true if the request's content did not pass the filters.
/// [loop]
void respond(server::Exchange& connection, const Reply& reply, bool filtered = false);

}  // namespace sse::api
