#pragma once

#include <deque>
#include <functional>

#include "simulator/node.h"
#include "simulator/values/storage.h"

namespace sse::simulator::values {

/// The transport of one node: its connection to the Storage, modeled on plugins/transport/redis/redis.cc. Requests and
/// responses are delayed and reordered, and may fail or be lost. Owned by the Cluster, and destroyed before its node.
class Link {
 public:
  Link(Node& node, Storage& storage, Rng& rng);

  /// Connects, delivers events, executes a request or delivers a response. The last two fail with a probability of
  /// `failure_percent`. Returns false if there was nothing to do.
  bool step(std::size_t failure_percent);

  /// Returns true if the node knows about the storage's last recovery and its epoch.
  [[nodiscard]] bool isConnected() const { return run_ == storage_.run() && epoch_ == storage_.epoch(); }
  /// Returns the number up to which the node has received the log.
  [[nodiscard]] std::uint64_t reached() const { return reached_; }

  bool is_stalled = false;  ///< nothing moves, so requests time out

 private:
  using Action = std::function<void()>;
  struct Request {
    std::function<Action()> execute;  ///< returns the delivery of the response
    Action fail;
  };
  struct Response {
    Action deliver;
    Action fail;
  };

  template <typename Message>
  Action delivery(Message message);
  void onAppend(const EventsOffered& message);
  void onPage(const OlderEventsWanted& message);
  void onCopy(std::uint64_t ticket, std::function<CopyAnswered()> execute);
  void add(bool is_open, Request request);
  void disconnect();
  void connect();
  bool feed();
  bool execute(bool fails);
  bool respond(bool fails);

  Node& node_;
  Storage& storage_;
  Rng& rng_;
  std::uint64_t run_ = 0;  ///< of the storage; 0 while disconnected
  Tag epoch_{};
  Tag current_epoch_{};  ///< the epoch that has been read to its end on this connection; all zeros if none has
  std::uint64_t reached_ = 0;
  std::uint64_t newest_ = 0;  ///< the last event that was delivered in this epoch
  std::deque<Request> requests_;
  std::deque<Response> responses_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::simulator::values
