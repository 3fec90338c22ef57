#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/event_log.h"
#include "api/node.h"
#include "api/refusals.h"
#include "channel/journal.h"
#include "net/event_loop.h"
#include "server/http_server.h"
#include "sse/host.h"

namespace sse::api {

/// What the answer to a publish says besides the event's id.
struct Remarks {
  std::vector<std::string> ignored = {};  ///< names of members that meant nothing
  const char* hint = nullptr;             ///< what the publisher may have meant; null: nothing else
  /// Streams of this node that read the channel, once the event is there; none: the publisher has not asked.
  std::optional<std::uint32_t> subscribers = {};

  [[nodiscard]] bool empty() const { return ignored.empty() && hint == nullptr && !subscribers; }
};

inline constexpr const char* kNoRoom = "channel: limits.channels is reached and every channel is in use";

/// Why a submission was refused or is a conflict. [any]
[[nodiscard]] Error refusalOf(const channel::Submission& submission);

/// The answer to a batch, with the outcome of each line.
struct BatchReply {
  struct Line {
    std::string id;  ///< accepted: the event's identity
    int status = 0;  ///< else
    std::string detail;
    std::vector<std::string> ignored;  ///< accepted: names of members that meant nothing
  };
  std::vector<Line> lines;
  std::size_t open = 0;           ///< lines that are not decided yet
  std::uint64_t first = 0;        ///< the oldest own event among them
  std::uint64_t last = 0;         ///< the newest
  std::vector<Identity> repeats;  ///< lines that repeat an event which another node has taken before
  /// Writes the answer, if it is not that of `POST /publish`.
  std::function<void(server::Exchange& connection, const BatchReply& batch)> respond = {};
};

/// Publishes of one turn of a loop: appended to the journal in one step, then answered in order. Owned by the loop's
/// Api.
class Publisher {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    channel::Journal& journal;
    const NodeInfo& info;
    ApiMetrics& counters;
    const std::atomic<std::uint64_t>& acknowledged;  ///< all connected peers have this node's events up to here
    bool wait_for_peers;                             ///< `publish.wait: peers`
    EventLog* const& log;  ///< numbers the events, if there is one; then no peer is waited for
    Refusals& refusals;
    Logger& logger;
    net::EventLoop& loop;
  };
  explicit Publisher(const Parts& parts) : parts_(parts) {}
  /// Before the first request. [loop]
  void attach(server::HttpServer& server) { server_ = &server; }

  /// A publish whose answer is `{"id"}`, with the remarks beside it. [loop]
  void add(channel::EntryRef entry, server::Exchange& connection, Remarks remarks);
  /// An event without content, which closes streams or deletes a channel. The answer is 204. [loop]
  void addControl(channel::EntryRef entry, server::Exchange& connection);
  /// Line `line` of a batch. [loop]
  void add(channel::EntryRef entry, server::Exchange& connection, std::shared_ptr<BatchReply> batch, std::size_t line);
  /// Answers a held request by `respond`, as a publish of `event` would be answered: at once, or when the peers have
  /// it. [loop]
  void answerWhenSafe(server::Exchange& connection, const Identity& event,
                      std::function<void(server::Exchange&)> respond);
  /// Appends what was added and answers. [loop]
  void flush();
  /// All connected peers have this node's events up to `position`: answers the publishes that waited for that. [loop]
  void acknowledged(std::uint64_t position);
  /// All connected peers have the events of each origin up to the number in `highest`, which is sorted by tag: answers
  /// the publishes that waited for that. [loop]
  void held(std::shared_ptr<const std::vector<Identity>> highest);

  /// Answers a batch whose lines are all decided. [loop]
  static void answerBatch(server::Exchange& connection, const BatchReply& batch);

 private:
  struct Waiter {
    server::ConnectionId connection;
    server::Exchange::Framing framing;
    std::shared_ptr<BatchReply> batch;
    std::size_t line = 0;
    Remarks remarks;  ///< on a single publish
    bool control = false;
  };
  struct Deferred {
    std::uint64_t first = 0;            ///< the oldest own event of it, if any
    std::uint64_t last = 0;             ///< the newest
    std::uint64_t position = 0;         ///< of this node, for peers to have
    std::string id;                     ///< of a single publish
    Remarks remarks;                    ///< the same
    std::shared_ptr<BatchReply> batch;  ///< of a batch
    std::vector<Identity> others;       ///< other nodes' events, for peers to have
    std::int64_t deadline_us = 0;
    server::ConnectionId connection = {};
  };
  /// True if answers come in a later turn.
  [[nodiscard]] bool answersLater() const { return parts_.wait_for_peers || parts_.log != nullptr; }
  [[nodiscard]] bool waitsForPeers() const { return parts_.wait_for_peers && parts_.log == nullptr; }
  void appendToLog();
  void count(const channel::Submission& submission) const;
  void answer(const channel::Submission& submission, Waiter& waiter);
  void answerLine(const channel::Submission& submission, Waiter& waiter);
  void noteRefused(const BatchReply::Line& line, const Waiter& waiter) const;
  void defer(server::Exchange& connection, Deferred what, bool in_order);
  [[nodiscard]] bool settled(const Deferred& deferred) const;
  void settleRepeats();
  void reply(const Deferred& done);
  void expire();

  const Parts parts_;
  server::HttpServer* server_ = nullptr;
  std::vector<channel::Submission> submissions_;
  std::vector<Waiter> waiters_;
  std::deque<Deferred> deferred_;  ///< in the order of their positions
  std::deque<Deferred> repeats_;   ///< repeats of earlier events: each is answered when the peers have that event
  std::shared_ptr<const std::vector<Identity>> held_;
  Registration timer_;
};

}  // namespace sse::api
