#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "channel/runs/mark.h"

namespace sse::channel {

/// How much a channel has stored of one request body. Several consecutive requests may have contributed to the body.
struct Body {
  std::uint64_t name = 0;  ///< identifies the body: `key` or, if that is 0, the number of its writer
  std::uint64_t key = 0;   ///< hash of the request's Idempotency-Key, or 0 if it has none
  std::uint64_t bytes = 0;
  std::uint64_t digest = kEmptyDigest;
  std::uint64_t events = 0;
  bool complete = false;
  Identity last_id = {};  ///< ID of the last mark that began, extended or completed the body
  bool of_earlier_run = false;
};

/// A mark's entry, together with its journal position and event ID.
struct Stamped {
  const EntryRef& entry;
  std::uint64_t position;
  Identity id;
};

/// The state of a channel's newest run: the events from a Begin to its End, such as one LLM response. A copyable value
/// without locking. It validates nothing; log_rules.h, RelayRules and Edits update it for the marks that they accept.
///
/// mark.h defines writers, bodies and the kinds of marks, such as Begin, Open and End.
struct Run {
  enum class Writer : std::uint8_t { None, Here, Away };
  static constexpr std::size_t kMaxBodies = 16;

  /// The run's number; later runs of a channel have higher numbers, unless they consist of Edits.
  std::uint64_t id = 0;
  bool deleted = false;  ///< the channel was deleted, so marks of this run that are still in flight are rejected
  bool edited = false;   ///< the run consists of Edits and has no writers
  Ending ending = Ending::None;
  bool failed = false;  ///< the run was ended with `?end=lost`: `ending` is Stopped, but clients see `lost`
  EntryRef end;         ///< the End entry, retained even after the journal has evicted it

  Writer state = Writer::None;
  /// The number of the newest writer. `count`, `timeout_ms`, `ttl_ms` and `about` are copied from its marks.
  std::uint64_t writer = 0;
  std::uint64_t count = 0;
  std::uint32_t timeout_ms = 0;
  std::uint32_t ttl_ms = 0;
  std::string about;
  bool measured = false;      ///< this node has seen the Begin or a chunk, so it knows the length of `body`
  Body body;                  ///< the newest body
  std::vector<Body> earlier;  ///< up to kMaxBodies earlier bodies that had a key, including those of earlier runs

  std::uint64_t start = 0;  ///< position of the Begin, or of the first mark that this node has seen
  Identity start_id;
  bool whole = false;      ///< `start` is the run's Begin, and nothing is missing before it
  std::uint64_t last = 0;  ///< position of the newest mark
  Identity last_id;
  std::uint64_t placed = 0;         ///< position of the newest mark that stated the body's length, or else `start`
  std::uint64_t first_shown = 0;    ///< position of the first chunk or End that this node has seen, or 0
  bool needs_gap = false;           ///< with an event log: readers must receive a gap before the next chunk or End
  bool has_continuous_end = false;  ///< with an event log: the End has a gap only because the run is not `whole`
  bool has_plain_events = false;    ///< the run contains events without a mark, which have no offset
  /// With an event log: position of the newest mark that followed a hole between two bodies, or 0.
  std::uint64_t unverified_upto = 0;
  /// Position of the newest Open that skipped writer numbers, or else `start`. If the event log has a loss after it,
  /// the next Open must skip numbers; see `nextWriter`.
  std::uint64_t renumbered = 0;
  /// ID of the newest event that restarted the writer timeout: a mark, or a `POST` while the run had no writer.
  Identity touched_id;
  std::uint64_t dropped = 0;  ///< position of the previous run's last mark, or 0 if there was no previous run
  Identity dropped_id;
  Ending dropped_ending = Ending::None;

  [[nodiscard]] bool begun() const { return id != 0 && !deleted; }
  [[nodiscard]] bool growing() const { return begun() && ending == Ending::None; }
  [[nodiscard]] bool ended() const { return begun() && ending != Ending::None; }
  /// Returns true if the channel was deleted at position `placed`, and this node does not know which run it had. A
  /// deletion erases the run's marks, so this is the state after a restart.
  [[nodiscard]] bool isDeletedUnseen() const { return deleted && id == 0; }
  /// Returns true if a reader at `position` will reach the run's first known mark, and that mark is not its Begin.
  /// Always false for Edits, whose readers check for losses themselves.
  [[nodiscard]] bool lacksBeginAfter(std::uint64_t position) const {
    return begun() && !whole && !edited && start > position;
  }
  /// Returns true if a bounded hole at `position` (see log_holes.h) lies within a body, in a run that has only chunks.
  /// The offset and digest of the next chunk then show whether the run has lost anything.
  [[nodiscard]] bool verifiesHoleAt(std::uint64_t position) const {
    if (!begun() || edited || has_plain_events || position < start || position < unverified_upto) return false;
    return position < last || (growing() && !body.complete);
  }
  /// Returns the ending that is reported to clients.
  [[nodiscard]] Ending shownEnding() const { return failed ? Ending::Lost : ending; }
  /// Returns the ending that is reported to the writer of the body with this key. An incomplete body that another body
  /// has replaced is reported as Ending::Stopped.
  [[nodiscard]] Ending endingFor(std::uint64_t key) const;
  /// Returns the body with this key, or null if it is unknown or `key` is 0.
  [[nodiscard]] const Body* find(std::uint64_t key) const;
  /// Returns a run number higher than the current one. `now_ms` is the Unix time. The low bits come from `random`, so
  /// that concurrent numbers differ and all nodes order them the same way.
  [[nodiscard]] std::uint64_t nextRun(std::int64_t now_ms, std::uint64_t random) const;
  /// Like `nextRun`, but returns a writer number. Set `skip_lost` if the event log may have lost writers that other
  /// nodes have seen. The result is then far above the current number, so that those nodes accept it too.
  [[nodiscard]] std::uint64_t nextWriter(std::uint64_t random, bool skip_lost = false) const;
  /// Returns true if the writer number `other` was chosen concurrently with the newest writer's, so that neither writer
  /// knew of the other.
  [[nodiscard]] bool isTwinOfWriter(std::uint64_t other) const;
  /// Returns the mark that ends the run as `lost`. It is accepted only if the run has no activity in the meantime.
  [[nodiscard]] WriterMark lostEnd() const;
  /// Returns a mark that only repeats that the newest body is complete. Requires Writer::None in an open run.
  [[nodiscard]] WriterMark repeatedClose() const;

  /// Resets this object to the run `number`, remembering the bodies and the last mark of the previous run. `first` is
  /// the first mark of the run that this node has seen, and `is_begin` is true if that mark is the run's Begin.
  void begin(std::uint64_t number, const Stamped& first, bool is_begin);
  /// Makes the body of `mark` the newest body, with a length of zero.
  void beginBody(const WriterMark& mark, const Identity& mark_id);
  /// Makes the writer of `mark` the newest writer.
  void changeWriter(const WriterMark& mark);
  /// Applies what `mark` reports about the body, the writer's connection and the end of the run.
  void advance(const WriterMark& mark, const Stamped& stamped);
};

}  // namespace sse::channel
