#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "transport/nats/connection.h"

namespace sse::nats {

/// Writes a *chain*: a series of JetStream messages of which the last is stored only if all others were, and none is
/// stored after a later chain of another node. Owned by its sender; lives on the control thread.
///
/// Each message can be stored only at one expected sequence number. A chain is sent in three steps, each after the
/// previous one is acknowledged: a *claim* that reserves the numbers, all messages except the last, and the last
/// message. No chain may start within a claimed range. For example, a sender stores `11: claim up to 13` and `12: a`,
/// and then hangs. Another node stores a filler at 13, so that the sender's last message is rejected if it arrives
/// late.
///
/// The header Nats-Expected-Last-Msg-Id would make claims unnecessary. However, a server forgets that ID when it
/// restarts, and then rejects messages that the other replicas have stored.
class Chain {
 public:
  static constexpr std::size_t kHeaders = 160;  ///< maximum size of a message's headers, in bytes
  /// Receives the sequence number of the last message, or an error. Code::Conflict means that the stream was not at the
  /// expected number. The callback may destroy the chain.
  using Done = std::function<void(const Result<std::uint64_t>& last)>;

  /// `claim` is the subject for claims, and `after` is the stream's last sequence number.
  Chain(Connection& connection, std::string claim, std::uint64_t after, Done done);
  Chain(const Chain&) = delete;
  Chain& operator=(const Chain&) = delete;

  void add(const std::string& subject, std::string_view data);
  /// Adds a copy of the message stored at `number`. The chain fails if that message's subject has a newer one.
  void repeat(const Message& message, std::uint64_t number);
  /// Call it once, with at least one message added.
  void send();

 private:
  void sendNext(std::size_t count);
  void onAcknowledged(const std::vector<Message>& answers);

  Connection& connection_;
  const std::string claim_;
  std::uint64_t last_sent_;
  std::size_t awaited_ = 0;  ///< number of outstanding acknowledgements
  Done done_;
  Connection::Inbox acknowledgements_;
  std::deque<Message> messages_;  ///< the messages that have not been sent yet
};

/// Stores empty messages at the sequence numbers in (`after`, `upto`], which an abandoned chain has claimed. [control]
void fillClaim(Connection& connection, const std::string& subject, std::uint64_t after, std::uint64_t upto);

}  // namespace sse::nats
