#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "transport/nats/connection.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/layout.h"

namespace sse::nats {

struct Asking;

/// Prefetches the messages of one subject, starting at a sequence number, in one of two ways. A request returns one
/// message from the stream's leader, the only server that knows whether more exist. A JetStream consumer delivers
/// thousands at once, but may run on a replica that lags behind. A source therefore starts with requests, switches to a
/// consumer, and returns to requests where the consumer ends. Owned by its reader; lives on the control thread.
class Source : public std::enable_shared_from_this<Source> {
 public:
  static constexpr std::size_t kLimit = 4'096;  ///< maximum number of messages that consumers send per client and fetch

  /// `asking` must outlive this object.
  Source(const Asking& asking, std::string subject, std::uint64_t from);
  ~Source() { endTurn(); }
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  /// Fetches more messages up to `until`, and calls `done`. The last message may lie beyond `until`. `most` is the
  /// number of messages that a consumer may send; 0 forbids using a consumer.
  void fetch(std::uint64_t until, std::size_t most, std::function<void()> done);
  /// Whether the next fetch should use a consumer.
  [[nodiscard]] bool isLong() const { return long_; }
  /// The sequence number at which the next fetch starts.
  [[nodiscard]] std::uint64_t from() const { return from_; }
  /// Whether all messages up to `number` have been fetched.
  [[nodiscard]] bool has(std::uint64_t number) const { return number < from_; }
  [[nodiscard]] bool failed() const { return failed_; }

  /// Skips the messages before `first`, including prefetched ones.
  void skip(std::uint64_t first);
  /// The prefetched messages, in order.
  [[nodiscard]] std::deque<Found>& messages() { return messages_; }

 private:
  void ask();
  void answered(Result<Found> found);
  void follow();
  void arrived(std::vector<Message> messages);
  void onFirstMessage();
  void wait(Duration timeout);
  void end();
  void endTurn();
  void giveUp();
  void add(std::uint64_t number, Message message);
  [[nodiscard]] bool isAll() const { return subject_.ends_with('>'); }

  const Asking& asking_;
  const std::string subject_;
  std::uint64_t from_;
  std::deque<Found> messages_;
  std::function<void()> done_;
  std::uint64_t until_ = 0;
  std::size_t limit_ = 0;
  std::size_t left_ = 0;    ///< requests that remain in this fetch
  std::uint64_t sent_ = 0;  ///< messages received from the current consumer
  Connection::Inbox inbox_;
  Registration timer_;
  Clock::time_point followed_at_;
  Duration timeout_;  ///< timeout for the next consumer's first message
  int failures_ = 0;  ///< consecutive consumers that have delivered nothing
  bool has_turn_ = false;
  bool long_ = false;
  bool filtered_;  ///< whether consumers filter by subject on the server
  bool failed_ = false;
};

/// Limits how many sources use a consumer at a time, and queues the others. New events arrive on the same connection,
/// and must not be delayed by the messages of many consumers.
struct Turns {
  static constexpr std::size_t kLimit = 2;
  /// Timeout for a consumer's first message, after which the source falls back to single requests.
  static constexpr Duration kTimeout{2'000};
  /// Timeout for all further messages together; a fast consumer needs about a tenth of this time.
  static constexpr Duration kSlow{300};
  std::size_t taken = 0;
  std::deque<std::weak_ptr<Source>> waiting = {};
};

/// The stream's name and the functions that are needed to read its stored messages from the server. No callback runs
/// after its connection has ended.
struct Asking {
  std::string stream;
  Loop& loop;
  /// Sends a request, and passes the response to `answer`. See Connection::request.
  std::function<void(const std::string& subject, const std::string& body, Connection::Answer answer)> ask;
  /// Opens an inbox, which is a subject on which a consumer can deliver messages. See Connection::openInbox.
  std::function<Connection::Inbox(std::function<void(std::vector<Message>)> arrived)> open;
  Layout layout = {};
  std::shared_ptr<Turns> turns = std::make_shared<Turns>();

  /// Returns an Asking that always uses the current value of `connection`. That variable must outlive the result.
  static Asking by(const std::shared_ptr<Connection>& connection, std::string stream, Loop& loop, Layout layout = {});

  /// The subject of a request about the stream, such as "STREAM.INFO".
  [[nodiscard]] std::string api(const std::string& what) const {
    return "$JS.API." + what + "." + layout.nameOf(stream);
  }
};

}  // namespace sse::nats
