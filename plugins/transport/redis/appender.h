#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/log_outbox.h"
#include "sse/messages.h"
#include "transport/redis/config.h"
#include "transport/redis/event_texts.h"
#include "transport/redis/outgoing_batch.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Sends this node's publishes to Redis, either as one stream entry each or in batches (see batch.h). A LogOutbox
/// tracks the publishes and decides their results. Each publish has a *ticket*, a value of this node's publish counter.
/// The field `by` of an entry holds `<epoch>.<ticket>`, such as "0a1b2c3d.17", and that of a batch holds ranges of
/// tickets. The node therefore recognizes its events when Feed reads them back, even if the reply to a call was lost.
///
/// Only one batch is in flight, so batches grow when Redis is busy. Owned by the plugin. [control]
class Appender {
 public:
  struct Callbacks {
    /// Redis has rejected publishes. Those that it may accept later are sent after the next `open`.
    std::function<void(const Error& error)> rejected;
    /// Whether the log's batches may contain events of a channel.
    std::function<bool(std::string_view channel)> may_contain;
  };

  Appender(Host& host, const RedisConfig& config, Callbacks callbacks);

  void offer(const EventsOffered& message);
  /// Sends to `log` via `session` from now on. `batches` says whether that log stores batches.
  void open(std::shared_ptr<Session> session, const Tag& log, bool batches);
  /// Sends nothing until the next `open`. Publishers that wait too long receive `problem`.
  void close(const std::string& problem);
  /// Call it for each entry that Feed reads. If this node wrote the entry, its publishes are marked as stored.
  void arrived(const StoredEvent& entry);
  /// `delivered` reports that the journal has the events up to `number`. `rejectLost` fails the publishes whose reply
  /// was lost and whose events have not appeared in the log. Both notify the publishers.
  void delivered(std::uint64_t number);
  void rejectLost();

 private:
  using Tickets = std::vector<std::uint64_t>;

  void send();
  bool sendEntries();
  void onEntriesReply(const Tickets& tickets, const Result<Reply>& reply);
  void sendBatch();
  bool addToBatch(const LogOutbox::Next& next, OutgoingBatch& batch);
  void onBatchReply(const Tickets& tickets, const Result<Reply>& reply);
  void onBatchRejected(const Tickets& tickets, const redisReply& reasons);
  void onDuplicate(std::uint64_t ticket, std::uint64_t original);
  void requeue(std::uint64_t ticket);
  void onError(const Tickets& tickets, const Error& error);
  void notifyPublishers();
  void expire();

  Host& host_;
  const RedisConfig& config_;
  const Callbacks callbacks_;
  const std::string self_;  ///< this node's prefix of the field `by`: its epoch and a dot
  LogOutbox outbox_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  bool batches_ = false;
  std::string problem_ = "the log has not been read yet";
  int calls_ = 0;           ///< script calls in flight
  std::size_t offers_ = 0;  ///< calls of `offer` since the last batch was sent
  Registration pause_;      ///< active while the next batch must wait
  Registration expiry_;
  /// A call in flight contains an event from an input plugin, so no further call is sent. Otherwise Redis could reject
  /// the first call and accept the second, which would reorder the input's events.
  bool has_input_in_flight_ = false;
  Lifetime alive_;
};

}  // namespace sse::redis
