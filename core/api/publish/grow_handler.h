#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/publish/early_ends.h"
#include "api/publish/publish_handler.h"
#include "api/request.h"
#include "publish/writer.h"

namespace sse::api {

/// Handles the HTTP requests that write, inspect and end runs, and owns the writers of its event loop. A *writer* is
/// one `PUT` request, whose *body* becomes the events of a run. The *End* is the entry that ends a run. Owned by the
/// loop's Api, and used on that loop.
class GrowHandler {
 public:
  /// Dependencies, which must outlive the handler.
  struct Parts {
    Node& node;
    Authorizer& authorizer;
    const ErrorResponder& errors;
    PublishHandler& publishes;
    Publisher& publisher;
    publish::Appender& appender;
    WaitingRequests& waiting;
    net::EventLoop& loop;
  };
  explicit GrowHandler(const Parts& parts) : parts_(parts), early_ends_(parts.appender) {}
  /// Sets the server that owns the connections. Call it before the first request. [loop]
  void attach(server::HttpServer& server) { server_ = &server; }

  /// Handles `PUT /publish/{channel}`. Call it before the request body is read. [loop]
  void grow(const Request& request);
  /// Handles `HEAD /publish/{channel}`, which reports how many bytes of a body the channel has stored. [loop]
  void answerOffset(const Request& request);
  /// Handles `POST /publish/{channel}?end=`. Returns false, without responding, if the request is an ordinary publish
  /// that the caller must handle. [loop]
  bool end(const Request& request);

  /// Aborts the writers that use any of these credentials with status 401. [loop]
  void revoke(const stream::RevokedCredentials& credentials);
  /// Aborts all writers with status 503, so that their clients continue on another node. [loop]
  void drain();

 private:
  struct Writing {
    std::shared_ptr<publish::Writer> writer;
    std::optional<std::chrono::system_clock::time_point> expires;  ///< when the writer's credentials expire
    std::uint64_t credential = 0;
  };
  using Next = std::function<void(const Request&)>;
  using NextWithState = std::function<void(const Request&, const channel::ChannelState&)>;

  void start(const Request& request, const Decision& publisher);
  /// Calls `next` with the state of the request's channel, recovering it from the event log first if necessary. `next`
  /// must use that snapshot, because the channel can be evicted at any time.
  void whenKnown(const Request& request, const NextWithState& next, int recoveries = 0);
  /// Suspends the request and returns a callback that resumes it. The callback calls `next` if its argument is true,
  /// and responds with 503 otherwise.
  [[nodiscard]] std::function<void(bool)> later(const Request& request, const Next& next);
  void endWhenCurrent(const Request& request, const channel::ChannelState& found, const Decision& publisher,
                      channel::Ending ending);
  void writeOffset(const Request& request, const channel::ChannelState& found, std::uint64_t key) const;
  void appendEnd(const Request& request, const channel::ChannelState& found, const Decision& publisher,
                 channel::Ending ending);
  /// Publishes the request's body as the last event of the run, followed by `end`.
  void appendLastEvent(const Request& request, const Decision& publisher, const channel::EntryRef& end);
  /// Appends the entries together, and responds with the ID of the last one.
  void appendAndRespond(const Request& request, const std::vector<channel::EntryRef>& entries);
  /// Responds to a retry of the request that ended the run. `end` is the ID of the run's End.
  void confirmEnd(const Request& request, const Identity& end);
  /// Handles a request to end a named run that is not the channel's current run. A request to abort the run, without a
  /// final event, waits in EarlyEnds for the run to begin. Any other request is rejected.
  void endEarly(const Request& request, const Decision& publisher, std::string run, publish::EndRequest end_request);
  /// Acquires a slot in the writer quota of `name`. If none is free, responds with 429 and returns null.
  /// An end user, who has a `charge`, gets no more slots than `limits.user_burst`, because idle writers store marks
  /// too.
  [[nodiscard]] std::unique_ptr<access::WriterQuota::Place> enterQuota(const Request& request, const std::string& name,
                                                                       const UserCharge* charge = nullptr) const;
  void tick();

  const Parts parts_;
  server::HttpServer* server_ = nullptr;
  std::vector<Writing> writers_;
  EarlyEnds early_ends_;
  Registration ticker_;
};

}  // namespace sse::api
