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

/// Takes the steps by which a ChannelProtocol answers a request. Owned by the loop's Api, lives on its loop.
///
/// An Edit is a mark that names how far its node had read. It counts if the channel has had no other Edit since. If
/// not, its Change decides again. Of one loop, one Edit of a channel is on its way into a log at a time.
///
/// A node that is far from the log would always come second to a busy one that is near. So a request that has lost for
/// a while asks for a pause, by a mark. Each other request then waits once, for a few of the far node's round trips.
class ChangeHandler {
 public:
  /// Its dependencies, which outlive it.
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

  /// `first` calls the plugin. `caller` is the auth plugins' decision on the request's token. [loop]
  void answer(const Request& request, const Decision& caller, const std::function<Next()>& first);

  /// How long a request tries, while others edit its channel first.
  static constexpr Duration kLongestTry{10'000};
  /// Steps of one request, after which the loop does its other work first.
  static constexpr int kSlice = 64;
  /// Bytes of the bodies that wait for a log. One publisher gets half.
  static constexpr std::size_t kMostWaiting = 128 << 20;

 private:
  struct Task;
  using Shared = std::shared_ptr<Task>;
  using Step = std::optional<Next>;  ///< none: the request is answered, or waits

  void run(const Request& request, const Shared& task, const std::function<Step()>& first);
  Step inspect(const Request& request, const Shared& task, Change&& change);
  Step decide(const Request& request, const Shared& task, Change&& change);
  /// Counts the body for as long as its request may wait for a log. False: there is no room for it.
  [[nodiscard]] bool holdBody(const Request& request, Task& task) const;
  /// Keeps the request. What this returns goes on with `change`; with false it refuses for now.
  std::function<void(bool)> later(const Request& request, const Shared& task, Change change);
  Step edit(const Request& request, const Shared& task, Change&& change, Edit&& edit,
            const channel::ChannelState& state);
  [[nodiscard]] Result<void> checkHeadroom(const Request& request, const Task& task, std::string_view channel,
                                           const Edit& edit, const channel::ChannelState& state) const;
  void awaitEdit(const Request& request, const Shared& task, Change&& change, Edit&& edit, channel::EntryRef entry);
  void resumeWaiting(const std::string& channel, std::list<std::function<void(bool)>> waiting);
  Step edited(const Shared& task, const Change& change, const Edit& edit, const channel::Submission& outcome) const;
  /// Call it when the request's Edit came second, after `trip`.
  void askForPause(Task& task, const std::string& channel, Clock::duration trip) const;
  void pause(const Request& request, const Shared& task, Change change, Duration time);
  void read(const Request& request, const Shared& task, Reading reading);
  [[nodiscard]] bool isPrivate(const Request& request, const Decision& decision, const std::string& channel) const;

  const Parts parts_;
  const std::shared_ptr<access::WriterQuota> bodies_ = std::make_shared<access::WriterQuota>();
  /// Channels with an Edit on its way into the log, and the requests that wait for it, as `later` gives them.
  std::map<std::string, std::list<std::function<void(bool)>>, std::less<>> busy_;
  std::map<const Task*, Registration> paused_;
};

/// Writes the response of a protocol plugin. `filtered` is true if the request's content did not pass the filters.
/// [loop]
void respond(server::Exchange& connection, const Reply& reply, bool filtered = false);

}  // namespace sse::api
