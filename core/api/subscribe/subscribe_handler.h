#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/authorizer.h"
#include "api/node.h"
#include "api/request.h"
#include "api/subscribe/poll.h"
#include "api/subscribe/start_finder.h"
#include "api/subscribe/stream_admission.h"
#include "api/subscribe/view_queue.h"
#include "presence/presence.h"
#include "publish/appender.h"
#include "sse/auth.h"
#include "sse/protocol.h"
#include "stream/streamer.h"

namespace sse::api {

/// The routes that open a stream: of one channel, of several, or of one channel under a client id. Owned by the loop's
/// Api, lives on its loop.
class SubscribeHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    const StreamAdmission& admission;
    ViewQueue& views;
    StartFinder& starts;
    stream::Streamer& streamer;
    const presence::Presence& presence;
    const channel::Listing& channels;
    publish::Appender& appender;
    ApiMetrics& counters;
    net::EventLoop& loop;
  };
  explicit SubscribeHandler(const Parts& parts) : parts_(parts) {}

  /// Opens a stream on the request's connection, which then belongs to the streamer. [loop]
  void subscribe(const Request& request);
  /// What the request of a stream with a tap has besides.
  struct Tapped {
    std::shared_ptr<Poll> poll;        ///< its tap, if the request is answered once
    std::string type;                  ///< of the answer; empty: the usual one
    std::vector<std::uint64_t> since;  ///< for each channel, the position where it begins; empty: as the request says
  };
  /// The same for a stream of a protocol plugin. `decision`: who asks, if the plugin has authorized the request. [loop]
  void subscribe(const Request& request, const std::shared_ptr<const Subscription>& stream, const Decision& decision,
                 stream::StreamOptions options = {}, Tapped tapped = {});

 private:
  /// What the request asks for. Owns its strings, as plugins and peers may take their time.
  struct Wanted {
    std::vector<std::string> channels;
    resume::ResumeRequest start;
    std::shared_ptr<const Subscription> protocol = {};  ///< null: one of our own routes was asked
    stream::StreamOptions options = {};
    bool presence = false;  ///< the client wants to know who else is there
    Tapped tapped = {};
    std::optional<channel::ValueCursor> values = {};  ///< where it stands, if it reads current values
    bool caught_up = false;                           ///< with the log, for a client that had newer ones
  };

  // The steps, in their order. Each refuses the request or takes the next one, maybe in a later turn.
  void parse(const Request& request);
  void authorize(const Request& request, Wanted&& wanted);
  void check(const Request& request, Wanted&& wanted, const Decision& decision);
  void open(const Request& request, Wanted&& wanted, const Decision& decision);
  /// Goes on with `check` when the journal has the events of the request's patterns.
  void awaitViews(const Request& request, const Wanted& wanted, const Decision& decision);
  /// `check` for a request that has waited with `ticket`.
  void checkAgain(const Request& request, Wanted wanted, const Decision& decision, WaitingRequests::Ticket ticket);
  /// Goes on with `check` when the peers or the log have answered.
  void ask(const Request& request, const Wanted& wanted, const Decision& decision,
           const StartFinder::Question& question);
  void begin(const Request& request, Wanted&& wanted, const Decision& decision, const stream::Joined& joined,
             stream::Start&& start);
  /// For current values, this takes the place of all behind `check`.
  void checkValues(const Request& request, Wanted&& wanted, const Decision& decision);

  [[nodiscard]] Result<void> makePoll(const Request& request, Wanted& wanted) const;
  [[nodiscard]] Result<std::vector<std::string>> channelsOf(const Request& request) const;
  [[nodiscard]] std::shared_ptr<const ChannelSet> rightsOf(const Decision& decision,
                                                           const std::vector<std::string>& channels) const;

  const Parts parts_;
};

}  // namespace sse::api
