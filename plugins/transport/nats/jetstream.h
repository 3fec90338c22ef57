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

/// The requests to JetStream and its answers, as JSON (NATS 2.9 and newer). Nothing here keeps state or talks to the
/// server. `newStream` gives another text each time, as it makes up the log's tag. [any]
namespace sse::nats {

inline constexpr unsigned kReplicas = 3;  ///< of a stream in a cluster

/// How the plugin makes its stream.
struct StreamTerms {
  std::string name;
  Duration max_age{};
  std::uint64_t max_bytes = 0;
  Layout layout = {};

  [[nodiscard]] std::string nameAtServer() const { return layout.nameOf(name); }
};

/// The stream as it is.
struct StreamState {
  Tag log{};                ///< another one if a number may mean another event than before
  bool named = false;       ///< the description has the tag; else `log` is a hash that may differ between servers
  std::uint64_t first = 0;  ///< older events are gone
  std::uint64_t last = 0;
  bool replicated = false;       ///< several servers have it
  bool led = true;               ///< its leader has just heard a majority of them; else all of this may be old
  std::string config;            ///< JSON, as the server tells it
  std::uint64_t mean_bytes = 0;  ///< of a message
  std::uint64_t bytes = 0;       ///< of all messages
  std::uint64_t max_bytes = 0;   ///< 0: unlimited
  std::string created = {};      ///< the creation time, which may differ between servers
};

/// Code::NotFound: there is no such stream. Code::Unavailable: JetStream does not answer.
Result<StreamState> readStream(const Message& answer);
/// Of any answer that is of no further interest. Codes as above; Code::Unsupported if the servers form no cluster but
/// replicas were asked for; Code::Conflict if there is another stream of that name; Code::LimitReached if there is no
/// room; Code::InvalidArgument if the account requires a size for each stream.
Result<void> readOutcome(const Message& answer);

std::string newStream(const StreamTerms& terms, unsigned replicas);
/// Where a stream differs from one that the plugin makes, in a way that matters: for people.
std::vector<std::string> differences(const StreamState& stream, const StreamTerms& terms);
/// A request that changes only the stream's description. Without a tag there, it writes `stream.log`. Otherwise it
/// writes the next tag, because numbers mean other events from now on. The next tag is computed from `newest`, the last
/// one that was valid, so nodes that do this at the same time write the same.
std::string renamed(const StreamState& stream, const Tag& newest);

/// The stream of current values. A `max_bytes` of 0 sets no limit.
std::string newValueStream(const std::string& name, unsigned replicas, std::uint64_t max_bytes);
/// A request that changes only the stream's size limit.
std::string resized(const StreamState& stream, std::uint64_t max_bytes);
/// Whether one that exists keeps the newest message of each subject, and only that, for good.
Result<void> checkValueStream(const StreamState& stream);
/// A request that deletes all messages before this number.
std::string purgeBefore(std::uint64_t number);

/// A consumer that sends all messages from number `first` on to `subject`.
std::string newConsumer(const std::string& stream, const std::string& subject, std::uint64_t first);
/// A consumer that sends the first `most` messages of `filter` from number `first` on to `subject`, or a megabyte of
/// them. It ends a second after nobody reads that subject any more.
std::string newPage(const std::string& stream, const std::string& filter, const std::string& subject,
                    std::uint64_t first, std::size_t most);
/// How many messages a new consumer will send at once.
Result<std::uint64_t> readPending(const Message& answer);

/// What the server says of a published message.
struct Acknowledgement {
  std::uint64_t number = 0;  ///< 0: it was refused, because of `problem`
  bool repeated = false;     ///< its Nats-Msg-Id was known: the number is the first message's
  Error problem = {};        ///< Code::Unavailable: another try may help; Code::LimitReached: there is no room
};
Acknowledgement readAcknowledgement(const Message& answer);

/// Where a message that a consumer sends stands.
struct Place {
  std::uint64_t number = 0;   ///< in the stream
  std::uint64_t sent = 0;     ///< how many the consumer has sent, with this one
  std::uint64_t time = 0;     ///< when it was stored, in nanoseconds
  std::uint64_t pending = 0;  ///< how many follow at once
};
/// From the reply subject of a message; none: no consumer sent it.
std::optional<Place> placeOf(std::string_view reply);

/// The first message of `subject` from `number` on.
std::string nextOf(const std::string& subject, std::uint64_t number);
/// The newest message of `subject`.
std::string newestOf(const std::string& subject);
/// The message with this number.
std::string messageAt(std::uint64_t number);
struct Found {
  std::uint64_t number = 0;
  Message message;
};
/// Code::NotFound: there is none.
Result<Found> readFound(const Message& answer);

}  // namespace sse::nats
