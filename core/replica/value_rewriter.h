#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "channel/journal.h"
#include "replica/catch_ups.h"
#include "replica/value_copy.h"

namespace sse::replica {

/// Returns true if the copy of the current values in storage may lack changes that this node's in-memory table has.
/// `state` is the copy's current metadata, `known` is its metadata when it was last consistent with the table, and
/// `groups` are the table's channel groups. Returns false if the copy belongs to another event log, because such a copy
/// always takes precedence.
[[nodiscard]] bool needsRewrite(const CopyState& state, const CopyState& known, const std::vector<std::string>& groups);

/// Replaces an incomplete saved copy with this node's complete table of current values. Owned by SavedValues. [control]
///
/// The copy has one row per channel, and a metadata record, its *state* (see value_copy.h). A rewrite has three steps:
/// it deletes the rows of channels that have no value, writes the values that had been saved before, and marks this
/// node's groups as rewritten in the state. Newer changes are then saved in the ordinary way. Other nodes with a
/// complete table rewrite any further groups that they have. Every write changes CopyState::epoch, which makes all
/// nodes reload the copy, so they agree even if the rewrite is interrupted.
///
/// Each write is conditional on the state that was read just before it. It is sent only if the table has followed the
/// same event log without a gap, up to every event that the copy contains. An older table can thus never replace newer
/// rows.
class ValueRewriter {
 public:
  enum class Outcome : std::uint8_t {
    Rewritten,
    Superseded,  ///< another node has finished first, the log or the copy was replaced, or the table missed events
  };
  struct Parts {
    channel::Journal& journal;
    ValueCopy& copy;
    CatchUps& catch_ups;
    Loop& control;
    std::function<std::uint64_t()> random;
    std::function<void(const Result<Outcome>&)> done;  ///< called once for each call to `rewrite`
  };
  explicit ValueRewriter(Parts parts);

  /// Starts a rewrite. `known` is the copy's metadata when it was last consistent with the table. The table must still
  /// record every removal of a value that happened after the event numbers in `known.saved`.
  void rewrite(const CopyState& known);
  /// Returns how many batches of rows have been read or written, so that a caller can see progress.
  [[nodiscard]] std::uint64_t pagesDone() const { return pages_done_; }

 private:
  using WithState = std::function<void(const CopyState&)>;
  using Step = std::function<void()>;

  void scanRows(std::string from);
  void deleteRows(const std::vector<std::string>& channels, const Step& next);
  void writeValues(std::uint64_t after_place);
  void switchState();
  [[nodiscard]] const std::vector<std::string>& groups() const { return values_.groups().names(); }
  void catchUp(Step next);
  /// Calls `next` with the current state, as soon as this node may write to the copy.
  void withState(const WithState& next);
  /// Calls `next` after a successful write, and `retry` if another node has written first.
  void write(std::vector<CopyRow> rows, CopyState state, Step next, Step retry);

  const Parts parts_;
  channel::CurrentValues& values_;
  CopyState known_;
  std::set<Tag> replaced_epochs_;  ///< epochs that the writes of the current rewrite have replaced
  /// The token (CopyState::intact) of the last successful write. If the copy has another, it was damaged or replaced.
  Tag written_token_{};
  std::uint64_t pages_done_ = 0;
  Registration retry_;
};

}  // namespace sse::replica
