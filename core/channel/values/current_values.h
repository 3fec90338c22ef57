#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "channel/parts.h"
#include "sse/values.h"

namespace sse::channel {

/// The thread-safe interface to the ValueTable, used by streams, by the relay to synchronize with peers, and by the
/// code that saves values next to an event log. Owned by the journal. Functions may be called from any thread, and hold
/// the journal's lock only for a bounded step.
///
/// A *removal* records that a channel's value was removed. The *saved copy* is the copy of the values that a persistent
/// transport stores. A *load* rebuilds the table from that copy and the event log.
class CurrentValues final : public ValueSync {
 public:
  CurrentValues(Parts& parts, const std::function<void(unsigned loop)>& wake);

  [[nodiscard]] const ValueGroups& groups() const { return parts_.value_groups; }
  [[nodiscard]] bool covers(std::string_view channel) const override { return groups().has(channel); }
  /// Returns false while the table needs loading or is being loaded. Streams wait during that time, and those that had
  /// already read from the table then start over with a reset.
  [[nodiscard]] bool isServing() const;

  struct Totals {
    std::size_t values = 0;
    std::size_t removals = 0;
    std::size_t bytes = 0;  ///< memory used by the values, excluding removals
    std::size_t budget = 0;
    std::uint64_t unsaved = 0;  ///< how far the saved copy lags behind the event log, in event numbers
    std::uint64_t walked = 0;   ///< times that a pattern fell back from an index to scanning the table
    ValueIntake::Counts counts;
  };
  [[nodiscard]] Totals totals() const;

  // Functions for streams.

  /// Like Journal::join, but subscribes `loop` to the values of a channel or pattern. Call Journal::leave to
  /// unsubscribe.
  Joined join(std::string_view name, unsigned loop);
  /// Returns true if this node is behind `cursor`, because the reader comes from a node that had read further in the
  /// same event log.
  [[nodiscard]] bool isBehind(const ValueCursor& cursor) const;

  struct Changes {
    bool reset = false;         ///< the reader must discard everything it has before it applies `values`
    std::vector<Value> values;  ///< values and removals, oldest change first
    bool current = false;       ///< after applying `values`, the reader has exactly this node's values
    bool searched = false;      ///< the read matched many patterns and found little; see `maySearch`
    bool untracked = false;     ///< the next change may be announced only through `anyChange`
  };
  /// Returns the changes after `cursor`, up to about `max_bytes`, and advances the cursor. `logs` must come from
  /// `join`. Returns nullopt if the table is not serving.
  [[nodiscard]] std::optional<Changes> readChanges(std::span<Log* const> logs, ValueCursor& cursor,
                                                   std::size_t max_bytes);
  /// Returns false for kSearchPause each time that all loops together have searched for kSearchSlice. A reader whose
  /// last read set Changes::searched must wait until the pause ends. Otherwise, such readers would reacquire the
  /// journal's lock immediately and starve the waiting threads.
  [[nodiscard]] bool maySearch() const { return Clock::now() >= search_paused_until_.load(std::memory_order_relaxed); }
  static constexpr Duration kSearchSlice{4};
  static constexpr Duration kSearchPause{1};
  /// Returns a channel log without entries that wakes its event loops whenever any value changes.
  [[nodiscard]] const Log* anyChange() const { return any_change_; }

  // Functions for the relay. See ValueSync.

  [[nodiscard]] ValueQuery query(std::uint64_t after) const override;
  [[nodiscard]] ValuePage read(const ValueQuery& query) const override;
  bool merge(const ValuePage& page) override;

  // Functions for transports with an event log.

  /// Starts a load: empties the table, which applies all new events from now on. Readers' IDs will use an epoch derived
  /// from `epoch` and the configured groups.
  void beginLoad(const Tag& epoch);
  /// Adds older events and saved values during a load, in any order. An entry with number 0 belongs to an earlier
  /// epoch, and is used only if its channel has nothing else.
  void load(std::span<const EntryRef> entries);
  /// Drops the loaded values of `channels`, except for values whose event number is greater than `upto`.
  void unload(std::span<const std::string> channels, std::uint64_t upto);
  /// Finishes a load and starts serving. Readers positioned before event number `floor` will be reset. Returns false if
  /// the journal missed events during the load, which must then be repeated.
  bool endLoad(std::uint64_t floor);

  struct Unsaved {
    std::vector<EntryRef> entries;  ///< at most 1,000 entries and about 1 MiB
    std::uint64_t upto = 0;         ///< saving `entries` makes the copy complete up to this event number
    std::uint64_t head = 0;
  };
  /// Records that the saved copy is complete up to event number `saved`, and returns the next changes to save. Returns
  /// nullopt if the table is not serving.
  [[nodiscard]] std::optional<Unsaved> unsavedAfter(std::uint64_t saved);
  /// Records that changes were certainly lost, as opposed to possibly lost in a hole of the event log.
  void noteLostChanges() { has_lost_changes_ = true; }
  [[nodiscard]] bool hasLostChanges() const { return has_lost_changes_; }
  /// While this is false, publishes that would change a value are rejected.
  void setCanSave(bool can_save);
  /// Returns the next values after `place`, a position in the table's order of changes, without removals, and advances
  /// `place`. Start with 0. Returns nullopt after the last value. A page has at most 1,000 values and about 1 MiB, and
  /// may be empty.
  [[nodiscard]] std::optional<std::vector<EntryRef>> valuesAfter(std::uint64_t& place) const;
  /// Returns true if the channel belongs to a `latest` group and has no value.
  [[nodiscard]] bool lacksValue(std::string_view channel) const;

 private:
  [[nodiscard]] std::uint64_t head() const SSE_REQUIRES(parts_.mutex);
  [[nodiscard]] std::vector<Identity> takenIn() const SSE_REQUIRES(parts_.mutex);
  [[nodiscard]] bool needsReset(std::span<ValueView* const> views, const ValueCursor& cursor)
      SSE_REQUIRES(parts_.mutex);
  void countSearch(Clock::duration time) SSE_REQUIRES(parts_.mutex);

  Parts& parts_;
  const std::function<void(unsigned loop)>& wake_;
  const std::uint64_t started_ = stampOfNow();
  const Log* any_change_ = nullptr;
  std::atomic<bool> has_lost_changes_{false};
  std::atomic<Clock::time_point> search_paused_until_{};
  Clock::duration search_time_ SSE_GUARDED_BY(parts_.mutex){};  ///< since the last pause
  Tag epoch_ SSE_GUARDED_BY(parts_.mutex);
  std::uint64_t load_ SSE_GUARDED_BY(parts_.mutex) = 1;
  VersionVector merged_ SSE_GUARDED_BY(parts_.mutex);  ///< events covered by the peers' tables that were merged in full
};

}  // namespace sse::channel
