#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "sse/event.h"

/// Marks and their encoding. A mark is metadata that states an event's role in a run, which is a sequence of events
/// with a beginning and an end, such as one LLM response. The mark is stored in EventView::idempotency, so a node that
/// does not support marks treats the event as an ordinary one. docs/internals/journal.md describes the binary format.
/// All functions: [any]
///
/// A *writer* is one `PUT` request that streams into a run, and a *body* is the request body that it sends. A retry
/// with the same Idempotency-Key is a new writer of the same body. A `lost` End reports that the writer has timed out.
namespace sse::channel {

class EntryRef;

/// The role of an event in a run. The numeric values are part of the stored format. Begin, Open, Alive, Away and Close
/// carry no data and are never delivered to readers.
enum class Step : std::uint8_t {
  None,   ///< an ordinary event, without a mark
  Piece,  ///< a chunk of a writer's request body
  End,    ///< the last event of a run
  Begin,  ///< begins a run and introduces its first writer
  Open,   ///< a new writer takes over, either to continue the current body or to begin the next one
  Alive,  ///< the writer is connected but idle
  Away,   ///< the writer's connection has closed
  Close,  ///< the writer's body is complete, but the run continues
};

/// How a run ended. The numeric values are part of the stored format.
enum class Ending : std::uint8_t { None, Done, Lost, Stopped };

/// Returns "done", "lost" or "stopped", or "growing" for Ending::None.
[[nodiscard]] std::string_view nameOf(Ending ending);

/// The state of the channel that a node saw when it decided to append a Begin, an Open, or an End that does not come
/// from the writer. The mark may be stored much later, so it is validated against this state. In marks written by 0.1.0
/// preview 3, all fields are zero.
struct Basis {
  /// The run that the node found, or Unsaid if the mark does not record it. The numeric values are part of the stored
  /// format.
  enum class Found : std::uint8_t { Unsaid, NoRun, EndedRun, GrowingRun };

  Found found = Found::Unsaid;  ///< Begin only
  bool renews = false;          ///< Begin only: the request had `?new=true`, so any ended run may precede it
  std::uint64_t read = 0;       ///< Begin only: number of the last event that the node had read
  std::uint64_t body = 0;       ///< WriterMark::bodyName of the channel's newest body, or 0 if there was none
  std::uint64_t bytes = 0;      ///< End only: length of the channel's newest body
};

/// The mark for one step of a run that is written by `PUT` requests. Each request is one writer.
struct WriterMark {
  Step step = Step::None;
  Ending ending = Ending::None;
  std::uint64_t run = 0;     ///< identifies the run; later runs of a channel have higher numbers
  std::uint64_t writer = 0;  ///< later writers of a run have higher numbers; 0 in an End that applies to any writer
  std::uint64_t count = 0;   ///< sequence number among the writer's marks; a `lost` End repeats the last one
  std::uint64_t key = 0;     ///< hash of the request's Idempotency-Key, or 0 if it has none
  std::uint64_t from = 0;    ///< byte offset in the body at which the chunk begins
  std::uint64_t to = 0;      ///< byte offset in the body at which the chunk ends
  std::uint64_t digest = 0;  ///< digest of the body up to offset `to`; see `digestOn`
  std::uint32_t timeout_ms = 0;
  std::uint32_t ttl_ms = 0;     ///< retention of the ended run; 0 selects the default (see `ttlOf` in sweep.h)
  Identity after = {};          ///< event of the channel that must precede this mark; number 0 if none
  std::string_view about = {};  ///< Begin and Open only: JSON object that describes the writer
  std::int64_t ended_ms = 0;    ///< End only: Unix time of the End, or 0 if not recorded
  Basis basis = {};
  /// True for an End requested with `?end=lost`. With the relay, a later mark can reopen a run that timed out
  /// (Ending::Lost). A requested End must be final, so its `ending` is Stopped, but readers see the reason `lost`.
  bool failed = false;
  std::string_view posted = {};  ///< `done` End with the relay only: encoded PostedEvents, or empty if there are none

  /// Identifies the body. All requests that send the same body under one Idempotency-Key share this name.
  [[nodiscard]] std::uint64_t bodyName() const { return key != 0 ? key : writer; }
  /// Returns true if the mark declares the writer's body complete.
  [[nodiscard]] bool completesBody() const { return step == Step::Close || (ending == Ending::Done && writer != 0); }
  /// Returns true if `from`, `to` and `digest` are valid, so that the mark states the length of the body.
  [[nodiscard]] bool hasPlace() const { return step == Step::Piece || completesBody(); }
  /// Returns true for an End that the writer did not create: one caused by `?end=`, `?new=true` or a timeout.
  [[nodiscard]] bool endsFromOutside() const { return step == Step::End && !completesBody(); }
};

/// The named values that Edits have set on a channel. These are unrelated to current values (channel/values).
using Values = std::map<std::string, std::string>;

/// Name of the value that the node adds to each Edit when the transport keeps an event log. It holds the time at which
/// the Edit's `keep_ms` expires, in Unix seconds.
inline constexpr const char* kKeptUntil = "\n";

/// The mark of an Edit, which is a conditional change that a protocol plugin makes to a channel. Each Edit repeats the
/// whole state of its channel, except for the values that it does not set.
struct EditMark {
  bool has_event = false;
  bool ends = false;        ///< this Edit ends the channel, after its event if it has one
  bool ended = false;       ///< the channel has ended, with this Edit or an earlier one
  std::uint64_t run = 0;    ///< random number that stays the same until the channel is recreated
  std::uint64_t count = 0;  ///< sequence number among the channel's Edits; 1 creates the channel
  /// Identifies the preceding Edit. If two Edits have the same value, an event log stores only one of them.
  std::uint64_t follows = 0;
  std::uint64_t previous_event = 0;  ///< number of the channel's previous event
  std::uint64_t first_edit = 0;      ///< event number of the Edit that created the channel, or 0 if this one does
  std::uint64_t nonce = 0;           ///< prevents an event log from mistaking this Edit for a retry of another
  std::uint32_t keep_ms = 0;
  Identity read = {};            ///< the last event that the creating node had read
  std::string_view values = {};  ///< encoded by `valuesText`
};

/// A mark that changes nothing, but asks other requests to delay their Edits of the channel for `pause_ms`.
struct PauseMark {
  std::uint32_t pause_ms = 0;
  std::uint64_t nonce = 0;  ///< prevents an event log from mistaking this pause for a retry of another
};

using Mark = std::variant<WriterMark, EditMark, PauseMark>;

inline constexpr std::size_t kShortestMark = 83;  ///< minimum size of an encoded mark, in bytes

/// Returns the step encoded in an EventView::idempotency field. Returns Step::None if the field holds no mark, a
/// truncated mark, or a step that this version does not know.
[[nodiscard]] inline Step stepOf(std::string_view idempotency) {
  constexpr std::size_t kStepAt = 16;
  if (!isMark(idempotency) || idempotency.size() < kShortestMark) return Step::None;
  const auto step = static_cast<Step>(idempotency[kStepAt]);
  return step <= Step::Close ? step : Step::None;
}

/// Decodes a mark. Requires `stepOf(idempotency) != Step::None`. The string views in the result point into
/// `idempotency`.
[[nodiscard]] Mark parseMark(std::string_view idempotency);

/// Returns the event that must precede the event with this EventView::idempotency field. Its number is 0 if there is
/// none.
[[nodiscard]] Identity predecessorOf(std::string_view idempotency);

/// Returns WriterMark::posted for this EventView::idempotency field, or an empty string if it is not a writer's End.
[[nodiscard]] std::string_view postedOf(std::string_view idempotency);

/// Returns the age in microseconds of the End with this EventView::idempotency field, or 0 if the mark records no time.
/// The result is subject to clock skew between the node that created the End and this one.
[[nodiscard]] std::int64_t ageUsOfEnd(std::string_view idempotency);

/// Creates the journal entry for a writer mark. A Piece carries `event` and `data`. An End other than `done` reports
/// `data` as its `detail`. If the `ended_ms` of an End is 0, the current time is stored.
[[nodiscard]] EntryRef entryOf(std::string_view channel, const WriterMark& mark, std::string_view event = {},
                               std::optional<std::string_view> data = {});

/// Creates the journal entry for an Edit. `body` holds the SSE lines of its event, if any, and `kind` is
/// EventKind::DeleteChannel for a deletion. If the Edit ends the channel, the End follows the event in the same entry.
[[nodiscard]] EntryRef entryOf(std::string_view channel, const EditMark& mark, EventKind kind, std::string body);

[[nodiscard]] EntryRef entryOf(std::string_view channel, const PauseMark& mark);

/// `valuesText` encodes values for EditMark::values, and `valuesIn` decodes them. Each name and each value is prefixed
/// with its length in bytes and a colon.
[[nodiscard]] std::string valuesText(const Values& values);
[[nodiscard]] Values valuesIn(std::string_view text);

/// The digest of an empty body.
inline constexpr std::uint64_t kEmptyDigest = 0xcbf29ce484222325;

/// Returns the digest of a body after `bytes` are appended, given its `digest` so far. The result does not depend on
/// how the body is split into chunks. The hash (FNV-1a) detects mistakes but not forgeries, which is sufficient because
/// only a body's own writer can refer to it.
[[nodiscard]] std::uint64_t digestOn(std::uint64_t digest, std::string_view bytes);

}  // namespace sse::channel
