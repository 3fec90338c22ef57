#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "channel/parts.h"
#include "channel/reading.h"

namespace sse::channel {

/// What the journal can tell about its past: questions that are asked when a client resumes. Owned by the journal.
/// Every function takes the journal's lock, and may be called by any thread.
class History {
 public:
  explicit History(const Parts& parts) : parts_(parts) {}

  /// What is kept of `log`, and what is gone.
  [[nodiscard]] Extent extent(const Log* log) const;
  /// Position before the oldest kept event that the query's client may see and whose publisher gave it the id `id`.
  [[nodiscard]] std::optional<std::uint64_t> beforePublisherId(const Query& query, std::string_view id) const;
  /// The last `count` events that the query's client may see; all of them if there are fewer.
  [[nodiscard]] Newest newest(const Query& query, std::size_t count) const;
  /// True if an event is gone that a client of `log` has not received. Broadcasts count, and events of which it is not
  /// known in which channel they were. `had`: for each epoch, the newest event that the client has.
  [[nodiscard]] bool misses(const Log* log, const std::vector<Identity>& had) const;
  /// True if `log` had lost an event before this node copied it, and that was published after the event at `position`.
  /// No floor says so, as the lost event never had a position here. Broadcasts count.
  [[nodiscard]] bool lostLater(const Log* log, std::uint64_t position) const;
  /// True if `log` has an event after `position` that is older than such a lost event of the same channel. A reader of
  /// the retained events would then miss some in the middle.
  [[nodiscard]] bool lostInBetween(const Log* log, std::uint64_t position) const;
  /// True if the entry at `position` is in `log`, or may have been there before it was dropped.
  [[nodiscard]] bool has(const Log* log, std::uint64_t position) const;
  /// True if `log` is a view that lacks events up to `position` which its channels have. A view has the limits of one
  /// channel. The answer may stay true until all older events are gone.
  [[nodiscard]] bool lacksKept(const Log* log, std::uint64_t position = UINT64_MAX) const;
  /// Epochs in `had` that this node never heard of. Later events of them may be lost without a trace here. Empty if
  /// there were so many epochs that old ones are forgotten.
  [[nodiscard]] std::vector<Tag> strangers(const std::vector<Identity>& had) const;
  /// The version vector of the journal when it was at `position`. None if entries after it are gone, or if there are
  /// very many.
  [[nodiscard]] std::optional<Checkpoint> checkpointAt(std::uint64_t position) const;
  /// As Intake::pastUntil.
  [[nodiscard]] std::uint64_t pastUntil(std::uint64_t position) const;
  /// How many events may be appended in one step, for what the patterns add to each. An event counts once for each of
  /// its channels. At least 1.
  [[nodiscard]] std::size_t eventsPerStep() const;
  /// As Intake::findKey.
  [[nodiscard]] std::optional<Identity> findKey(std::string_view key, std::int64_t now_us) const;
  /// True if the event is here, or was, or is known to be lost.
  [[nodiscard]] bool hasHad(const Identity& event) const;
  /// True if the event log has skipped this number, so that no client may resume from it. See SkippedRanges.
  [[nodiscard]] bool isSkipped(const Identity& position) const;

 private:
  const Parts& parts_;
};

/// Whether the query's client may see `entry`. [any]
bool visible(const Entry& entry, const Query& query);

}  // namespace sse::channel
