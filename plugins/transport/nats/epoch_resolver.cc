#include "transport/nats/epoch_resolver.h"

#include <string>

#include "transport/nats/stored_event.h"

namespace sse::nats {
namespace {

constexpr Duration kResolveInterval{500};
constexpr Duration kElection{1'500};  ///< how long a stream may have no leader before another server is tried
constexpr Duration kFresh{1'000};     ///< how long a new stream's epoch must stay unchanged before it is used
constexpr Duration kDoubt{4'000};     ///< a former epoch that persists for this long indicates a restored stream

/// Returns advice for the operator if creating the stream has failed with the error `why`.
const char* adviceOn(const std::string& why) {
  if (why.find("storage") != std::string::npos) return ". See nats.max_bytes";
  if (why.find("overlap") == std::string::npos) return "";
  return ". If the existing stream was created with a different nats.pack, use the same value here, or choose a new "
         "nats.stream";
}

}  // namespace

void EpochResolver::retryIfDue(Clock::time_point now) {
  if (now > retry_at_) resolve();
}

void EpochResolver::resolve() {
  retry_at_ = host_.loop().now() + kResolveInterval;
  session_.request("STREAM.INFO", "", [this](const Message& response) {
    if (std::exchange(retry_at_, kNoDeadline) == kNoDeadline) return;
    const auto stream = readStream(response);
    if (stream && stream->led) return onStream(*stream);
    const auto now = host_.loop().now();
    // This response came from a server without a leader. Retry for a while, because the next response may come from a
    // server that has one.
    if (stream && session_.runningTime() < session_.health().heard() + kElection) return void(retry_at_ = now);
    if (stream) return session_.fail(kNoQuorum);
    stream.error().code == Code::NotFound ? createStream(kReplicas) : session_.fail(stream.error().text);
  });
}

/// Creates the stream. All nodes may call this concurrently, because the server creates the stream only once.
void EpochResolver::createStream(unsigned replicas) {
  session_.request("STREAM.CREATE", newStream(config_, replicas), [this, replicas](const Message& response) {
    const auto outcome = readOutcome(response);
    if (outcome || outcome.error().code == Code::Conflict) return resolve();
    if (outcome.error().code == Code::Unsupported && replicas > 1) return createStream(1);
    const auto& why = outcome.error().text;
    session_.fail("the stream " + config_.nameAtServer() + " cannot be created: " + why + adviceOn(why));
  });
}

/// Switches to the stream's epoch if it is new. If it is unchanged, the stream must still extend to the last event that
/// this node has received.
void EpochResolver::onStream(const StreamState& stream) {
  session_.health().hear(session_.runningTime());
  callbacks_.found(stream);
  if (!stream.named) return writeEpoch(stream);
  const bool same = feed_.last().origin == stream.log;
  if (same && stream.last >= feed_.last().number && !numbers_reused_) return callbacks_.resolved(stream);
  if (same || former_.contains(stream.log)) return verifyLoss(stream);
  // Nodes that create a replicated stream concurrently may change its creation time, so wait for a stable epoch.
  if (stream.replicated && stream.last == 0 && std::exchange(fresh_, stream.log) != stream.log) {
    retry_at_ = host_.loop().now() + kFresh;
    return;
  }
  numbers_reused_ = false;
  former_.insert(feed_.last().origin);
  callbacks_.changed(stream);
  callbacks_.resolved(stream);
}

/// Verifies that the stream has lost events, because the responding server may merely lag behind. Storing an empty
/// marker message requires a majority of the replicas, so its sequence number shows where the stream really ends.
void EpochResolver::verifyLoss(const StreamState& stream) {
  if (doubt_until_ == kNoDeadline) doubt_until_ = host_.loop().now() + kDoubt;
  session_.connection()->request(marksOf(config_.name), "", [this, stream](const Message& response) {
    const auto mark = readAcknowledgement(response);
    if (mark.number == 0) return session_.fail("the stream rejects writes: " + mark.problem.text);
    const bool restored = stream.log != feed_.last().origin && host_.loop().now() >= doubt_until_;
    if (mark.number <= feed_.last().number || numbers_reused_ || restored) return replaceEpoch(stream);
    session_.reconnect(kResolveInterval);
  });
}

/// Gives the log a new epoch, because it has reused or will reuse numbers that this node has received. A marker message
/// notifies the other nodes.
void EpochResolver::replaceEpoch(const StreamState& stream) {
  host_.log().write(
      Level::Error, "nats-events-lost", "the stream has lost events; clients that resume will receive a gap",
      {{"stream", config_.name}, {"had", std::to_string(feed_.last().number)}, {"has", std::to_string(stream.last)}});
  writeEpoch(stream);
}

/// Writes the log's first or next epoch into the stream's description. The creation time cannot serve as the epoch,
/// because each replica may report a different one.
void EpochResolver::writeEpoch(const StreamState& stream) {
  session_.request("STREAM.UPDATE", renamed(stream, feed_.last().origin), [this](const Message& response) {
    if (const auto outcome = readOutcome(response); !outcome)
      return session_.fail("cannot update the stream's description: " + outcome.error().text);
    session_.connection()->request(marksOf(config_.name), "",
                                   [this](const Message&) { session_.reconnect(Duration(0)); });
  });
}

}  // namespace sse::nats
