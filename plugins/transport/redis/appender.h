#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sse/host.h"
#include "sse/log_outbox.h"
#include "sse/messages.h"
#include "transport/redis/session.h"
#include "transport/redis/terms.h"

namespace sse::redis {

/// Sends this node's publishes to Redis, many in one call of Script::Append, and answers their publishers by the rules
/// of LogOutbox. Each event carries `<epoch>.<ticket>`, as "0a1b2c3d.17". So the node knows it again in the feed, even
/// if the answer of the call was lost. Owned by the plugin. [control]
class Appender {
 public:
  /// `trouble` is called when Redis refuses publishes. Those that it may take later are sent after the next `open`.
  Appender(Host& host, const Terms& terms, std::function<void(const Error& error)> trouble);

  void offer(const EventsOffered& message);
  /// Sends by `session` from now on, into `log`.
  void open(std::shared_ptr<Session> session, const Tag& log);
  /// Sends nothing until the next `open`. Publishers that wait too long receive `problem`.
  void close(const std::string& problem);
  /// The feed has brought event `number`, which carries `by`.
  void arrived(std::string_view by, std::uint64_t number);
  /// These two are those of LogOutbox, and tell the publishers.
  void delivered(std::uint64_t number);
  void rejectLost();

 private:
  using Tickets = std::vector<std::uint64_t>;

  void send();
  bool sendGroup();
  void answered(const Tickets& tickets, const Result<Reply>& reply);
  void refused(const Tickets& tickets, const Error& error);
  void tell();
  void expire();

  Host& host_;
  const Terms& terms_;
  const std::function<void(const Error& error)> trouble_;
  const std::string self_;  ///< how `by` begins
  LogOutbox outbox_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  std::string problem_ = "the log has not been read yet";
  int calls_ = 0;  ///< without an answer
  Registration timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::redis
