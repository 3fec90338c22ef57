#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "channel/parts.h"
#include "channel/reading.h"
#include "channel/runs/run_state.h"

namespace sse::channel {

/// How much of `grow.state_budget`, the memory limit for the state of runs, is still available.
enum class Headroom : std::uint8_t {
  Plenty,
  /// An eighth or less remains. It is reserved for runs that end with their request, so that these can still begin when
  /// idle channels have used up the rest.
  Reserve,
  None,
  NoMemory,  ///< the node is too close to its memory limit, whatever is left of the budget
};

/// A snapshot of a channel's state, on which writers base their decisions. A copyable value.
struct ChannelState {
  Run run;
  bool plain = false;    ///< the channel has had events without a mark
  bool unknown = false;  ///< the event log may hold state that this node lacks; recover the channel first
  Identity newest;       ///< ID of the channel's newest event; number 0 if none is retained
  Identity head;         ///< event ID of the journal's newest position
  /// The number of the newest writer, or 0 if no run is in progress. It keeps changing after the snapshot is taken.
  std::shared_ptr<const std::atomic<std::uint64_t>> turn;
  std::uint64_t first_edit = 0;           ///< event number of the Edit that created the channel
  std::uint64_t newest_edit = 0;          ///< event number of the newest Edit or deletion
  std::uint64_t newest_edited_event = 0;  ///< event number of the newest Edit that carried an event
  std::size_t value_bytes = 0;            ///< approximate memory of the values that Edits have set
  std::uint64_t log_loss = 0;             ///< event number of the event log's newest loss report, or 0
  std::uint64_t vanished_key = 0;         ///< key of a run that had replaced `run` until a failover lost it, or 0
  /// The event log may have lost writers of the run that other nodes have seen; see Run::nextWriter.
  bool may_miss_lost_writers = false;
  Headroom headroom = Headroom::Plenty;
  std::int64_t pause_us = 0;   ///< requests should delay their Edits until this time; see PauseMark
  std::int64_t active_us = 0;  ///< while a run is in progress: when its latest activity reached this node

  /// Returns true if this node cannot apply Edits to the channel. That is the case if publishers have written to it or,
  /// without an event log, if another node made its Edits, because event numbers of different nodes are not comparable.
  [[nodiscard]] bool isTaken() const { return run.begun() ? !run.edited || run.last_id.origin != head.origin : plain; }
};

/// The state of one channel as rebuilt from the event log, up to the journal's newest position.
struct RecoveredState {
  RunState run_state;
  bool plain = false;      ///< the channel has events without a mark
  std::uint64_t lost = 0;  ///< the event log has evicted everything up to this position
  LogHoles holes;
};

/// A channel that consists of Edits, all of which the event log has evicted.
struct DroppedEdits {
  std::string channel;
  Values values;             ///< the values of its newest Edit, plus as many others as fit into one Edit
  std::int64_t keep_ms = 0;  ///< remaining time for which the channel must be kept
};

/// What a resuming client received from another node of the relay. The vectors hold the highest event number of each
/// epoch, sorted by epoch.
struct Received {
  Identity last;                   ///< the event that the client's last event ID names
  std::vector<Identity> at_least;  ///< the client's previous node had at least these events
  std::vector<Identity> at_most;   ///< the client's previous node had no events beyond these
  bool all_here = false;           ///< `at_most` is known, and all of those events have reached this node
};

/// Where a client that arrives from another node resumes in a channel with a run.
struct Placement {
  std::uint64_t position = 0;  ///< the client has the channel's marks up to this position, and no later ones
  bool gap = false;            ///< the position is uncertain, so the client must receive a gap
};

/// The journal's interface to the state of runs, for both writers and readers. Owned by the journal. Every function
/// takes the journal's lock as needed and may be called from any thread. A `Log` parameter is a channel's in-memory
/// history, not the transport's event log.
///
/// mark.h defines writers, bodies, the values of Edits, and the kinds of marks, such as Begin and End.
class Runs {
 public:
  /// Limits how many runs `endEvicted` and `endVanished` end in one call, because they hold the journal's lock.
  static constexpr std::size_t kMaxForcedEnds = 1024;

  explicit Runs(Parts& parts) : parts_(parts) {}

  // Functions for writers.

  /// Returns a snapshot of the state of `channel`. The channel does not have to exist.
  [[nodiscard]] ChannelState state(std::string_view channel) const;
  /// Returns the value that Edits have set under `name` in `channel`, or an empty string if there is none. Returns
  /// nullopt if the channel has been evicted, deleted or created since the snapshot `seen`, so that the value would
  /// contradict the snapshot.
  [[nodiscard]] std::optional<std::string> value(std::string_view channel, std::string_view name,
                                                 const ChannelState& seen) const;
  /// Returns the digest of the newest body of `channel` up to byte offset `to`. Returns nullopt if no chunk among the
  /// channel's recent entries ends at that offset or, for plain text, contains it.
  [[nodiscard]] std::optional<std::uint64_t> digestAt(std::string_view channel, std::uint64_t to) const;
  /// Returns and clears the `lost` Ends that Journal::sweep has created for writers that timed out. The caller is
  /// responsible for appending them.
  [[nodiscard]] std::vector<EntryRef> takeOverdue();
  /// Restarts the timeout of every writer at `now_us` and discards pending `lost` Ends. Call it when this node may have
  /// missed marks.
  void restartTimeouts(std::int64_t now_us);

  // Functions for transports with an event log.

  /// Returns the position up to which the event log may hold marks of the channel `log` that a reader needs and this
  /// node has not seen. Returns 0 if there are none, and UINT64_MAX while the channel's marks are being skipped. Set
  /// `resumes` if the reader may be positioned in a run before the newest one.
  [[nodiscard]] std::uint64_t unknownUpto(const Log* log, bool resumes) const;
  /// Returns the channels whose marks this node has started to skip since the last call. See MarkIntake.
  [[nodiscard]] std::vector<std::string> takeSkipped();
  /// Returns the channels that have readers and an open run without Edits. It visits every channel.
  [[nodiscard]] std::vector<std::string> awaited() const;
  /// Returns true if the marks of `channel` are being skipped until it is recovered.
  [[nodiscard]] bool isSkipped(std::string_view channel) const;
  /// Returns the number of the newest event with which the event log reports a possible loss, or 0 if none is known.
  [[nodiscard]] std::uint64_t logLoss() const;
  /// Like `logLoss`, but ignores bounded holes (see log_holes.h).
  [[nodiscard]] std::uint64_t unboundedLogLoss() const;
  /// Like `logLoss`, but only for holes that have taken events which this node had already read.
  [[nodiscard]] std::uint64_t witnessedLogLoss() const;
  /// Returns the position of the bounded hole that reports the event at `position` as lost, if there is one.
  [[nodiscard]] std::optional<std::uint64_t> holeCovering(std::uint64_t position) const;
  /// Returns the position of the newest gap for events that the event log evicted before this node read them, or 0.
  [[nodiscard]] std::uint64_t skippedUpto() const;
  /// Returns true if a reader of `log` that has read up to the position `before` needs no gap for `hole`: it has
  /// received no lost event, and the channel's run verifies its own continuity there.
  [[nodiscard]] bool hidesHole(const Log* log, const Entry& hole, std::uint64_t before) const;
  /// Returns the lowest position of a newest mark among the open runs without a connected writer.
  [[nodiscard]] std::optional<std::uint64_t> oldestIdleMark() const;
  /// Ends the open runs without a connected writer of which the event log has nothing left, because it has evicted
  /// everything up to `position`. `takeOverdue` returns the marks. One call creates a limited number of them, so repeat
  /// it periodically.
  void endEvicted(std::uint64_t position);
  /// Like `endEvicted`, for runs that a failover has lost entirely; see VanishedRuns.
  void endVanished(std::int64_t now_us);
  /// Returns the position up to which the event log is known to have evicted everything.
  [[nodiscard]] std::uint64_t logBegins() const;
  /// Like `logBegins`, but returns nullopt if no channel consists of Edits.
  [[nodiscard]] std::optional<std::uint64_t> logBeginsBeforeEdits() const;
  /// Records that the event log has evicted everything up to `position`, and returns up to `most` channels whose Edits
  /// were all evicted. Channels that have expired or are about to expire are forgotten instead of returned. `unix_ms`
  /// is the current Unix time.
  [[nodiscard]] std::vector<DroppedEdits> findDropped(std::uint64_t position, std::size_t most, std::int64_t unix_ms);
  /// Returns how many ranges of rejected marks are remembered per channel. Recovery needs this to build a RunState.
  [[nodiscard]] std::size_t maxRejectedRanges() const;
  /// Replaces this node's state of `channel` with the state recovered from the event log, unless the node already knows
  /// more of the run than the log still has. Call it on the thread that appends the event log's events to the journal.
  void recover(std::string_view channel, RecoveredState recovered, std::int64_t now_us);
  /// Records that a writer of `channel` must resend bytes that this node lacks. The event log may have evicted the
  /// writer's whole run, in which case readers may already have those bytes. A run that begins within a minute then
  /// starts with a gap.
  void noteRewind(std::string_view channel, std::int64_t now_us);
  enum class Older : std::uint8_t { Shown, ShownAfterGap, Hidden, Forgotten };
  /// Decides whether an entry read from the event log is delivered to the client of `query`. Older::ShownAfterGap means
  /// that the entry may not continue the text before it. Older::Forgotten means that the client needs a gap instead of
  /// the entry: either it is no longer known whether its mark was accepted, or the mark was rejected and requires a
  /// gap.
  [[nodiscard]] Older judgeOlder(const Entry& entry, const Query& query) const;

  // Functions for the relay.

  /// Finds where a client from another node resumes in the channel `log`, whose run must be written by `PUT` requests.
  ///
  /// If this node delivers the chunk that the client's ID names, the client resumes after it. Otherwise it resumes
  /// after the furthest chunk that its previous node had. That position is certain only if this node has everything the
  /// other node had, and has not diverged from it since that chunk. No position is certain while nodes may be
  /// delivering conflicting bodies (RelayRules::isBroken).
  [[nodiscard]] Placement place(const Log* log, const Received& client) const;
  /// Returns true if a reader that starts at the beginning of the run would miss events that never reached this node.
  /// For example, this node has restarted after its peers evicted the whole run.
  [[nodiscard]] bool missesRun(const Log* log) const;
  /// Records that a reader of the channel `log` may have chunks of a run that this node has not seen. If the channel's
  /// first run begins within a minute, all its readers on this node receive a gap first.
  void noteDoubt(Log* log, std::int64_t now_us);

 private:
  Parts& parts_;
};

}  // namespace sse::channel
