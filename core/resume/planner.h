#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "channel/position.h"
#include "channel/reading.h"
#include "channel/runs/runs.h"
#include "resume/baseline.h"
#include "resume/seen.h"
#include "sse/event.h"

/// Where the stream of a returning client starts. docs/journal.md has every rule, with an example.
namespace sse::resume {

/// A gap repeats at most so many bytes of the client's Last-Event-ID. The ids that nodes give are shorter.
inline constexpr std::size_t kMaxLastEventId = 256;

/// What the planner asks about positions of other nodes. [any]
class Checkpoints {
 public:
  virtual ~Checkpoints() = default;

  /// True while this node copies history that a client of another node may need: what is missing may be on its way.
  [[nodiscard]] virtual bool copying() const = 0;
  /// The newest checkpoint of the process `node` at or before `position`.
  [[nodiscard]] virtual std::optional<Checkpoint> find(const Tag& node, std::uint64_t position) const = 0;
  /// The oldest one at or behind it.
  [[nodiscard]] virtual std::optional<Checkpoint> findFrom(const Tag& node, std::uint64_t position) const = 0;
  /// True if the process `node` was heard of lately, so that events which it had may still come.
  [[nodiscard]] virtual bool isRecent(const Tag& node) const = 0;
  /// True if the event has come here, or is known to be lost.
  [[nodiscard]] virtual bool hasHad(const Identity& event) const = 0;
  /// True if the process `node` can be asked for the exact checkpoint of a position: there is a link to it.
  [[nodiscard]] virtual bool linked(const Tag& node) const = 0;
  /// True if this node knows what it has of each of these epochs. False if no event of one of them ever arrived and
  /// there is no link by which it will: then events may be missing that nobody here can name.
  [[nodiscard]] virtual bool knows(const std::vector<Identity>& epochs) const = 0;
  /// The newest position of this node up to which `seen` has everything; 0: none.
  [[nodiscard]] virtual std::uint64_t covered(const Seen& seen) const = 0;
};

/// What the planner asks the journal of this node about the channels of one stream. A channel is named by its place in
/// the stream's list, from 0. Used on the stream's loop, for the time of one plan.
class Channels {
 public:
  virtual ~Channels() = default;

  /// The position of this node that is called `name`, here or still to come. None: the id comes from another node, or
  /// from before a restart.
  [[nodiscard]] virtual std::optional<std::uint64_t> positionOf(const Identity& name) const = 0;
  /// True if the event log has skipped the number of `name`: the event that the client received there was lost.
  [[nodiscard]] virtual bool isSkipped(const Identity& /*name*/) const { return false; }
  /// True if a log outside of this node numbers the events and has those that are gone here. Then the stream is served
  /// from there, and nothing is lost before the log has been asked.
  [[nodiscard]] virtual bool followsLog() const = 0;
  /// True if that log can count back the last events of these channels. It knows no patterns: for those, the events in
  /// this node's memory count.
  [[nodiscard]] virtual bool isCountedByLog() const { return followsLog(); }
  /// The position before the first event of that log; 0 without one.
  [[nodiscard]] virtual std::uint64_t first() const = 0;
  /// The newest position when the stream joined its channels.
  [[nodiscard]] virtual std::uint64_t head() const = 0;
  [[nodiscard]] virtual std::size_t size() const = 0;
  [[nodiscard]] virtual std::string name(std::size_t channel) const = 0;
  /// What is kept of a channel, and up to which position something of it is gone.
  [[nodiscard]] virtual channel::Extent extent(std::size_t channel) const = 0;
  /// The same for events to all channels.
  [[nodiscard]] virtual channel::Extent broadcasts() const = 0;
  /// True if a channel has lost an event that is not in `seen`.
  [[nodiscard]] virtual bool misses(std::size_t channel, const Seen& seen) const = 0;
  /// True if a channel has lost an event that has no position here, and is younger than the event at `position`.
  [[nodiscard]] virtual bool lostLater(std::size_t /*channel*/, std::uint64_t /*position*/) const { return false; }
  /// As channel::History::lostInBetween.
  [[nodiscard]] virtual bool lostInBetween(std::size_t /*channel*/, std::uint64_t /*position*/) const { return false; }
  /// As channel::History::lacksKept.
  [[nodiscard]] virtual bool lacksKept(std::size_t /*channel*/) const { return false; }
  /// The end of the backfilled events that `position` is among; `position` if it is among none.
  [[nodiscard]] virtual std::uint64_t pastUntil(std::uint64_t position) const = 0;
  /// The last `count` events that the client may see, or all of them.
  [[nodiscard]] virtual channel::Newest newest(std::size_t count) const = 0;
  /// The position of the oldest event kept that has this id of its publisher.
  [[nodiscard]] virtual std::optional<std::uint64_t> oldestWith(std::string_view publisher_id) const = 0;
  /// The run that a channel has begun; none: it is an ordinary channel.
  [[nodiscard]] virtual std::optional<channel::Run> run(std::size_t /*channel*/) const { return std::nullopt; }
  /// The next three are as in channel::Runs.
  [[nodiscard]] virtual std::uint64_t unknownUpto(std::size_t /*channel*/, bool /*resumes*/) const { return 0; }
  [[nodiscard]] virtual channel::Placement place(std::size_t channel, const channel::Received& client) const = 0;
  [[nodiscard]] virtual bool missesRun(std::size_t /*channel*/) const { return false; }
  /// The position up to which the event log is known to have evicted everything.
  [[nodiscard]] virtual std::uint64_t evictedFromLog() const { return 0; }
  /// True for a channel that tells who reads another one.
  [[nodiscard]] virtual bool isPresence(std::size_t /*channel*/) const { return false; }
};

/// What a client says when it opens a stream.
struct ResumeRequest {
  std::vector<std::string> last_event_ids;  ///< usually one; several if a library and a page have each sent theirs
  std::optional<std::size_t> last;          ///< `?last=N`: counts only without an id
  bool peers_asked = false;                 ///< the peers have answered already, or not in time
  std::optional<std::uint64_t> log_says;    ///< to AskLog::last: the position before the first of the events
  std::optional<bool> log_reaches;          ///< to AskLog::position
  int recoveries = 0;                       ///< how often AskLog::recover has been done
  const char* failure = nullptr;            ///< error message if a recovery has failed; the client must retry
  bool growing = false;                     ///< `?growing=true`: counts only without an id
  bool takes_gaps = true;                   ///< false for the clients of protocol plugins
  std::optional<bool> log_keeps = {};       ///< the answer to AskLog::keeps_after

  /// True if the client had a stream before.
  [[nodiscard]] bool resumes() const { return !last_event_ids.empty() && last_event_ids.front() != "earliest"; }
};

/// Tells the client that events of a channel cannot be had.
struct Gap {
  std::size_t channel = 0;  ///< its place in the stream's list
  std::string_view reason;  ///< as docs/subscribe.md lists them
  channel::Extent kept;     ///< of the channel
  /// The gap follows the events up to this position. With the relay it is always 0, before the first event, because the
  /// client may go on at another node.
  std::uint64_t position = 0;
};

/// Start the stream here.
struct Start : Baseline {
  enum class Basis : std::uint8_t { End, Last, Earliest, ThisNode, OtherNode, PublisherId, Unknown };
  Basis basis = Basis::End;            ///< the kind of rule that led here
  std::optional<std::uint64_t> after;  ///< the stream begins with what follows this position; none: with new events
  std::string last_event_id;           ///< the one that counted
  std::vector<Gap> gaps;               ///< by position
  bool nothing = false;                ///< there is no stream: the client has the End, or wants what grows now
  std::vector<std::size_t> doubted;    ///< channels for channel::Runs::noteDoubt
};

/// Ask the peers about this position, then plan again with `ResumeRequest::peers_asked`.
struct AskPeers {
  channel::Position position;
};

/// Ask the log of the transport, then plan again with its answer.
struct AskLog {
  std::size_t last = 0;                   ///< where its last events begin, as there are fewer in memory
  std::uint64_t position = 0;             ///< above 0: whether it has events from there on, as this node has none yet
  std::vector<std::string> recover = {};  ///< channels that may have begun to grow before this node knew them
  /// Whether it still has every event after this position. A client that takes no `gap` must learn of a loss from the
  /// response headers, so its stream cannot start before that is known.
  std::optional<std::uint64_t> keeps_after = {};
};

using Plan = std::variant<Start, AskPeers, AskLog>;

/// Pure: the same inputs give the same plan. [any]
[[nodiscard]] Plan plan(const ResumeRequest& request, const Channels& channels, const Checkpoints& checkpoints);

/// The gaps for what is gone after the position `after` and not told yet. Notes in `client` that they are told. [any]
[[nodiscard]] std::vector<Gap> lossesAfter(std::uint64_t after, const Channels& channels, Baseline& client);

}  // namespace sse::resume
