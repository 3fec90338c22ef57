#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/authorizer.h"
#include "api/event_log.h"
#include "api/node.h"
#include "api/poll.h"
#include "api/request.h"
#include "channel/journal.h"
#include "net/event_loop.h"
#include "presence/presence.h"
#include "resume/other_nodes.h"
#include "resume/planner.h"
#include "sse/auth.h"
#include "sse/protocol.h"
#include "stream/clients.h"
#include "stream/streamer.h"

namespace sse::api {

/// Lets new streams in as far as the node's state, limits and client ids allow. Refuses the others for now, so that
/// their clients come back: an EventSource gives up for good on any status but 200, so a client that asks for
/// `text/event-stream` gets an empty stream that says when to come back. Others get an error. Owned by the loop's Api,
/// lives on its loop.
class StreamAdmission {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const std::atomic<NodeState>& state;
    stream::ClientRegistry& clients;
    const std::vector<LoopHandle>& loops;  ///< complete before the first request
    const stream::Streamer& streamer;
    ApiMetrics& counters;
    unsigned loop;  ///< number of this loop
  };
  explicit StreamAdmission(const Parts& parts) : parts_(parts) {}

  /// True if the node opens streams now. Refuses the request if not, as `hasRoom` and `enter` do. [loop]
  [[nodiscard]] bool isOpen(const Request& request) const;
  /// True if there is room on the channels. [loop]
  [[nodiscard]] bool hasRoom(const Request& request, const stream::Joined& joined) const;
  /// Reserves the client id that the request asks for, on the first of the channels, and a place among the streams of
  /// its user. If other streams have the id, `ClientRegistry::claim` says which of them stay. `resumes`: the client had
  /// a stream before. [loop]
  [[nodiscard]] bool enter(const Request& request, const stream::Joined& joined, const Decision& decision,
                           bool resumes) const;
  /// Refuses the stream for now; `status` is for clients that do not ask for `text/event-stream`. [loop]
  void refuse(const Request& request, std::string_view why, int status = 503) const;

 private:
  /// Whether another stream has to make room; none: refused.
  [[nodiscard]] std::optional<bool> claimClient(const Request& request, const stream::Joined& joined,
                                                const std::string& identity, bool resumes) const;
  void refuseClient(const Request& request) const;
  [[nodiscard]] bool enterIdentity(const Request& request, const std::string& channel, const std::string& identity,
                                   bool replaces) const;

  const Parts parts_;
};

/// Finds where the stream of a client starts: asks the planner, and makes of its plan what a stream takes. There is one
/// for each loop. It is owned by the loop's API and lives on that loop.
class StartFinder {
 public:
  /// All of it outlives this object.
  StartFinder(const channel::Journal& journal, resume::OtherNodes& others, EventLog* const& log, ApiMetrics& counters,
              net::EventLoop& loop)
      : journal_(journal), others_(others), log_(log), counters_(counters), loop_(loop) {}

  /// Something that others have to tell first.
  using Question = std::variant<resume::AskPeers, resume::AskLog>;
  /// There is no stream, now or later.
  struct Nothing {};
  using Answer = std::variant<stream::Start, Question, Nothing>;
  /// `joined`: the channels of the stream. `client`: the client id that was chosen; empty: none. `rights`: as
  /// stream::Opening has them. If the answer is
  /// a question, abandon the channels and call `ask`. When that has answered, join them anew and call this with the
  /// wish that `ask` gave: then the answer is a start. [loop]
  [[nodiscard]] Answer find(const stream::Joined& joined, std::string_view client, const resume::Wish& wish,
                            const ChannelSet* rights) const;

  using Answered = std::function<void(resume::Wish wish)>;
  /// Calls `answered` once, in a later turn of this loop, with `wish` and what was learned: when the peers or the log
  /// have answered, or after twice `history.peer_timeout`. [loop]
  void ask(const Question& question, const std::vector<std::string>& channels, resume::Wish wish, Answered answered);

 private:
  [[nodiscard]] stream::Start startOf(resume::Start plan, const stream::Joined& joined) const;

  const channel::Journal& journal_;
  resume::OtherNodes& others_;
  EventLog* const& log_;
  ApiMetrics& counters_;
  net::EventLoop& loop_;
};

/// The routes that open a stream: of one channel, of several, or of one channel under a client id. Owned by the loop's
/// Api, lives on its loop.
class SubscribeHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    const StreamAdmission& admission;
    StartFinder& starts;
    stream::Streamer& streamer;
    const presence::Presence& presence;
    const channel::Listing& channels;
    ApiMetrics& counters;
    net::EventLoop& loop;
  };
  explicit SubscribeHandler(const Parts& parts) : parts_(parts) {}

  /// Opens a stream on the request's connection, which then belongs to the streamer. [loop]
  void subscribe(const Request& request);
  /// What a stream has whose bytes, or whose end, are not the usual ones.
  struct Tapped {
    std::shared_ptr<stream::Tap> tap;
    std::shared_ptr<Poll> poll;        ///< the same, if the request is answered once
    Duration life;                     ///< as stream::Opening::life
    std::string type;                  ///< of the answer; empty: the usual one
    std::vector<std::uint64_t> since;  ///< for each channel, the position where it begins; empty: as the request says
  };
  /// The same for a stream of a protocol plugin. `decision`: who asks, if the plugin has judged. [loop]
  void subscribe(const Request& request, const std::shared_ptr<const Subscription>& stream, const Decision& decision,
                 Tapped tapped = {});

 private:
  /// What the request asks for. Owns its strings, as plugins and peers may take their time.
  struct Wanted {
    std::vector<std::string> channels;
    resume::Wish start;
    std::shared_ptr<const Subscription> protocol = {};  ///< null: one of our own routes was asked
    std::shared_ptr<const ChannelSet> rights = {};      ///< as stream::Opening has it
    bool presence = false;                              ///< the client wants to know who else is there
    Tapped tapped = {};
    bool names = false;  ///< as stream::Naming has them
    bool identities = false;
  };

  // The steps, in their order. Each refuses the request or takes the next one, maybe in a later turn.
  void authorize(const Request& request, Wanted&& wanted);
  void check(const Request& request, Wanted&& wanted, const Decision& decision);
  void open(const Request& request, Wanted&& wanted, const Decision& decision);
  /// Goes on with `check` when the peers or the log have answered.
  void ask(const Request& request, const Wanted& wanted, const Decision& decision,
           const StartFinder::Question& question);
  void begin(const Request& request, Wanted&& wanted, const Decision& decision, const stream::Joined& joined,
             stream::Start&& start);

  [[nodiscard]] Result<void> makePoll(const Request& request, Wanted& wanted) const;
  [[nodiscard]] Result<std::vector<std::string>> channelsOf(const Request& request) const;
  [[nodiscard]] std::shared_ptr<const ChannelSet> rightsOf(const Decision& decision,
                                                           const std::vector<std::string>& channels) const;

  const Parts parts_;
};

}  // namespace sse::api
