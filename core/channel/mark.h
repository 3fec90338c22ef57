#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sse/event.h"

/// A mark says what an event means for a channel that grows. It travels in EventView::idempotency, so a node that knows
/// no marks takes the event for an ordinary one. docs/journal.md has the bytes. All functions: [any]
namespace sse::channel {

class EntryRef;

/// The numbers are stored. Events from Begin on have no body, and no reader is shown them.
enum class Step : std::uint8_t {
  None,   ///< an ordinary event
  Piece,  ///< a part of a writer's body
  End,    ///< the last event of a run
  Begin,  ///< a run begins, with its first writer
  Open,   ///< another writer takes over: it goes on with the same body, or begins the next one
  Alive,  ///< the writer is connected, and silent
  Away,   ///< its connection is gone
  Close,  ///< its body is complete, and the run goes on
};

/// How a run has ended. The numbers are stored.
enum class Ending : std::uint8_t { None, Done, Lost, Stopped };

/// "done", "lost" or "stopped"; "growing" for Ending::None.
[[nodiscard]] std::string_view nameOf(Ending ending);

/// Whether a mark is an Edit of a protocol plugin. The numbers are stored.
enum class Edits : std::uint8_t { No, Values, Event };

struct Mark {
  Step step = Step::None;
  Ending ending = Ending::None;
  std::uint64_t run = 0;     ///< a later run of the channel has a higher number
  std::uint64_t writer = 0;  ///< so has a later writer of the run. 0 in an End that counts whoever writes
  std::uint64_t count = 0;   ///< of this writer's marks. The End of a lost writer names its last one
  std::uint64_t key = 0;     ///< stands for the Idempotency-Key of the body; 0: it has none
  std::uint64_t from = 0;    ///< the place in the body where the event begins…
  std::uint64_t to = 0;      ///< …and where it ends
  std::uint64_t digest = 0;  ///< of the body up to `to`
  std::uint32_t timeout_ms = 0;
  std::uint32_t ttl_ms = 0;     ///< 0: as long as the channel's history
  Identity after = {};          ///< the channel's newest event where the mark was made; number 0: it follows none
  std::string_view about = {};  ///< the writer, for people: a JSON object. In an End: its time, in ms since 1970
  /// An Edit has no writer. Its step is Piece, End or Alive, and `count` 1 makes the channel. `from` is the number of
  /// the event before it, `to` that of the first Edit, `after` how far its node had read, and `about` has its values.
  /// `key` stands for the Edit before it, and `digest` is random.
  Edits edits = Edits::No;
};

/// The shortest mark. An Idempotency-Key has 24 bytes.
inline constexpr std::size_t kLeastMark = 83;

/// What an event with this EventView::idempotency is. A step of a later version counts as none.
[[nodiscard]] inline Step stepOf(std::string_view idempotency) {
  if (idempotency.size() < kLeastMark) return Step::None;
  const auto step = static_cast<Step>(idempotency[16]);
  return step <= Step::Close ? step : Step::None;
}

/// `idempotency` has a step. `about` points into it.
[[nodiscard]] Mark markOf(std::string_view idempotency);

/// How long ago an End was made, by the clocks of two nodes; 0 if it does not say. A log tells no ages.
[[nodiscard]] std::int64_t ageUsOf(const Mark& end);

/// The entry of `mark`. Only a Piece has `event` and `data`: an End gets its own.
[[nodiscard]] EntryRef entryOf(std::string_view channel, const Mark& mark, std::string_view event = {},
                               std::optional<std::string_view> data = {});

/// The entry of an Edit: with the lines `body` of its event, or a deletion. An End follows the event in the same entry.
[[nodiscard]] EntryRef entryOf(std::string_view channel, const Mark& mark, EventKind kind, std::string body);

/// The values of an Edit as Mark::about has them, and back: each name and each value behind its size and a colon.
using Values = std::map<std::string, std::string>;
[[nodiscard]] std::string valuesText(const Values& values);
[[nodiscard]] Values valuesIn(std::string_view text);

/// The digest of a body without bytes.
inline constexpr std::uint64_t kEmptyDigest = 0xcbf29ce484222325;

/// The digest of a body that goes on with `bytes`, however it is cut (FNV-1a). It finds mistakes, not forgeries: only
/// its own writer can name a body.
[[nodiscard]] std::uint64_t digestOn(std::uint64_t digest, std::string_view bytes);

}  // namespace sse::channel
