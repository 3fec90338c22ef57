#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "channel/values/current_values.h"
#include "stream/tap.h"

namespace sse::stream {

/// The Tap of a stream that reads current values instead of the history. It keeps its own cursor. The pump reads from
/// it only after the socket has accepted the previous data, so a slow client skips values that were replaced in the
/// meantime. Owned by its session, and used on the session's event loop.
///
/// The reader fetches a *batch* of references from the node's table of current values and renders it in chunks, which
/// may end inside a value. A client that stops reading thus holds the rest of one chunk, and shares the values with
/// everyone else.
class ValueReader : public Tap {
 public:
  struct Chunk {
    std::string bytes;
    std::size_t changes = 0;  ///< number of values and removals that end in `bytes`
    bool more = false;
  };

  [[nodiscard]] ValueReader* values() final { return this; }
  /// Returns the next bytes to send, about `max_bytes` at most. `logs` are the session's subscriptions.
  Chunk read(std::span<channel::Log* const> logs, std::size_t max_bytes);
  /// Returns the client's position once it has received the whole batch.
  [[nodiscard]] const channel::ValueCursor& cursor() const { return cursor_; }
  /// Returns true while a part of the batch has not been rendered. Nothing else may be sent in that time.
  [[nodiscard]] bool isInBatch() const { return rest_ != nullptr; }
  /// Returns true if the next `read` is likely to try many pattern matches per value. SearchQueue schedules such reads.
  [[nodiscard]] bool isSearching() const { return searched_ && !isInBatch(); }
  /// Returns true if the stream's own subscriptions may not signal its next change, so that it must be woken when any
  /// value changes (CurrentValues::anyChange).
  [[nodiscard]] bool isUntracked() const { return untracked_; }
  /// Returns the entries that the reader keeps alive, or null. First releases the entries that have been rendered,
  /// unless the caller still holds the result of an earlier call.
  [[nodiscard]] std::shared_ptr<const std::vector<channel::EntryRef>> heldEntries();

 protected:
  using Changes = channel::CurrentValues::Changes;
  struct Format {
    std::size_t batch_bytes;
    /// True if `beginValue` uses `place`, the value's position in the table's order of changes. If false, it may be 0.
    bool needs_places;
  };

  ValueReader(channel::CurrentValues& values, const channel::ValueCursor& cursor, Format format)
      : cursor_(cursor), values_(values), format_(format) {}

  /// Appends what precedes a batch. `changes` is null if the values are unavailable. Returns false to drop the batch.
  virtual bool beginBatch(std::string& out, const Changes* changes) = 0;
  /// Appends what precedes the body of a value, or all of a removal. Returns the body, which is empty for a removal.
  virtual std::string_view beginValue(std::string& out, const channel::Entry& entry, std::uint64_t place) = 0;
  /// Appends the beginning of `body`, until `out` has about `max_bytes`. Returns how many bytes it has consumed.
  virtual std::size_t addBody(std::string& out, std::string_view body, std::size_t max_bytes) = 0;
  /// Appends what follows the body of a value.
  virtual void endValue(std::string& out) = 0;
  /// Appends what follows a batch after which the client has all values.
  virtual void addCurrent(std::string& out) = 0;

  channel::ValueCursor cursor_;

 private:
  bool fetch(std::span<channel::Log* const> logs, Chunk& chunk, std::size_t max_bytes);
  void resume(Chunk& chunk, std::size_t max_bytes);
  /// Renders or continues one value. Returns false if the chunk is full before the value is complete.
  bool renderValue(const channel::Entry& entry, std::uint64_t place, Chunk& chunk, std::size_t max_bytes);

  channel::CurrentValues& values_;
  const Format format_;
  std::shared_ptr<std::vector<channel::EntryRef>> rest_;  ///< the part of the batch that did not fit its first chunk
  /// The `place` argument for each entry in `rest_`; see Format.
  std::vector<std::uint64_t> places_;
  std::size_t next_ = 0;                  ///< index of the next entry of `rest_` to render
  std::optional<std::string_view> body_;  ///< the remaining body of a partly rendered value
  bool current_ = false;
  bool searched_ = false;
  bool untracked_ = false;
};

/// Creates a reader that sends SSE events: `reset` if needed, the values and `removed` events after `cursor`, then
/// `current`, and from then on each change.
std::shared_ptr<ValueReader> valueEvents(channel::CurrentValues& values, const channel::ValueCursor& cursor);

/// Creates a reader that sends the changes after `cursor` as one JSON object and then ends. The response is aborted if
/// the values become unavailable, or if the client would have to discard its values (a reset) after the object has
/// begun.
std::shared_ptr<ValueReader> valueDocument(channel::CurrentValues& values, const channel::ValueCursor& cursor);

}  // namespace sse::stream
