#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "sse/loop.h"
#include "sse/result.h"
#include "transport/nats/layout.h"
#include "transport/nats/message.h"

/// Builds the JSON requests of the JetStream API and parses its responses (NATS 2.9 and later). These functions keep no
/// state and perform no I/O. `newStream` returns a different request each time, because it generates the log's epoch.
/// [any]
namespace sse::nats {

inline constexpr unsigned kReplicas = 3;  ///< number of replicas of a stream in a cluster

/// The settings with which the plugin creates its stream.
struct StreamConfig {
  std::string name;
  Duration max_age{};
  std::uint64_t max_bytes = 0;
  Layout layout = {};

  [[nodiscard]] std::string nameAtServer() const { return layout.nameOf(name); }
};

/// The state of a stream, as reported by a server.
struct StreamState {
  Tag log{};  ///< the epoch; changes whenever sequence numbers may refer to different events
  /// Whether the epoch is stored in the stream's description. If not, `log` is a hash that may vary by server.
  bool named = false;
  std::uint64_t first = 0;  ///< the oldest sequence number that is still stored
  std::uint64_t last = 0;
  bool replicated = false;       ///< the stream has more than one replica
  bool led = true;               ///< the leader has recently heard from a majority; if not, this state may be stale
  std::string config;            ///< the stream's configuration, as JSON
  std::uint64_t mean_bytes = 0;  ///< average message size
  std::uint64_t bytes = 0;       ///< total size of all messages
  std::uint64_t max_bytes = 0;   ///< 0: unlimited
  std::string created = {};      ///< the creation time, which may differ between servers
};

/// Parses a response to STREAM.INFO. Returns Code::NotFound if the stream does not exist, and Code::Unavailable if
/// JetStream does not respond.
Result<StreamState> readStream(const Message& answer);
/// Checks any response for an error. In addition to the codes of `readStream`, it returns Code::Unsupported if replicas
/// were requested outside a cluster, Code::Conflict if another stream has that name, Code::LimitReached if storage is
/// full, and Code::InvalidArgument if the account requires a size limit for each stream.
Result<void> readOutcome(const Message& answer);

std::string newStream(const StreamConfig& settings, unsigned replicas);
/// Returns a human-readable list of the relevant settings in which `stream` differs from one that the plugin creates.
std::vector<std::string> differences(const StreamState& stream, const StreamConfig& settings);
/// A request that changes only the stream's description. If the description has no epoch, it writes `stream.log`.
/// Otherwise it writes a new epoch, because sequence numbers refer to different events from now on. The new epoch is
/// derived from `newest`, the last valid one, so nodes that do this concurrently write the same value.
std::string renamed(const StreamState& stream, const Tag& newest);

/// A request that creates the stream of current values. A `max_bytes` of 0 sets no limit.
std::string newValueStream(const std::string& name, unsigned replicas, std::uint64_t max_bytes);
/// A request that changes only the stream's size limit.
std::string resized(const StreamState& stream, std::uint64_t max_bytes);
/// Checks that an existing stream keeps only the newest message of each subject, and keeps it permanently.
Result<void> checkValueStream(const StreamState& stream);
/// A request that deletes all messages before this number.
std::string purgeBefore(std::uint64_t number);

/// A consumer that sends all messages from number `first` on to `subject`.
std::string newConsumer(const std::string& stream, const std::string& subject, std::uint64_t first);
/// A consumer that sends up to `most` messages that match `filter`, or about a megabyte, to `subject`, starting at
/// number `first`. The server deletes it one second after that subject loses its last subscriber.
std::string newPage(const std::string& stream, const std::string& filter, const std::string& subject,
                    std::uint64_t first, std::size_t most);
/// Returns the number of pending messages from a response to CONSUMER.CREATE.
Result<std::uint64_t> readPending(const Message& answer);

/// The server's response to a published message.
struct Acknowledgement {
  std::uint64_t number = 0;  ///< the sequence number, or 0 if the message was rejected because of `problem`
  bool repeated = false;     ///< its Nats-Msg-Id is a duplicate, and `number` is that of the original message
  Error problem = {};        ///< Code::Unavailable if a retry may help, Code::LimitReached if storage is full
};
Acknowledgement readAcknowledgement(const Message& answer);

/// The metadata of a message that a consumer delivers.
struct Place {
  std::uint64_t number = 0;   ///< sequence number in the stream
  std::uint64_t sent = 0;     ///< how many messages the consumer has sent, including this one
  std::uint64_t time = 0;     ///< when it was stored, in nanoseconds
  std::uint64_t pending = 0;  ///< how many more messages the consumer has to send
};
/// Parses the reply subject of a message. Returns nothing if the message is not a consumer's delivery.
std::optional<Place> placeOf(std::string_view reply);

/// A request for the first message of `subject` at or after `number`.
std::string nextOf(const std::string& subject, std::uint64_t number);
/// A request for the newest message of `subject`.
std::string newestOf(const std::string& subject);
/// A request for the message with this sequence number.
std::string messageAt(std::uint64_t number);
struct Found {
  std::uint64_t number = 0;
  Message message;
};
/// Parses a response to STREAM.MSG.GET. Returns Code::NotFound if there is no such message.
Result<Found> readFound(const Message& answer);

}  // namespace sse::nats
