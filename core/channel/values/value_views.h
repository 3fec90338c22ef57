#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include "channel/patterns/views.h"
#include "channel/stored_log.h"
#include "channel/values/search_time.h"
#include "channel/values/value.h"
#include "channel/wake_list.h"

namespace sse::channel {

/// The part of the ValueTable that the readers of one channel or pattern see. Owned by ValueViews.
struct ValueView {
  /// How the view finds its values. A view with few values keeps an index of them. A view with many scans the whole
  /// table instead.
  enum class Search : std::uint8_t { Undecided, Indexing, ByIndex, ByWalk };

  /// A sentinel for `log.floor()`, which lets an event loop distinguish the log of a view from an ordinary channel log.
  static constexpr std::uint64_t kLogFloor = UINT64_MAX;

  ValueView(std::string_view name, std::uint64_t table_floor) : log(std::string(name), kLogFloor), floor(table_floor) {}

  /// An always empty history that exists only to wake the readers' event loops.
  StoredLog log;
  const match::Pattern* pattern = nullptr;  ///< null if the view is for a single channel
  std::uint64_t floor;                      ///< the view's removals up to this change number may have been forgotten
  Search search = Search::Undecided;
  ValuesByPlace index;
  std::string next_name;  ///< while Indexing: the channel at which indexing continues
  /// Holds the pattern if the view is untracked; see ValueViews.
  std::unique_ptr<const match::Pattern> untracked;

  [[nodiscard]] bool has(std::string_view channel) const {
    return pattern != nullptr ? pattern->matches(channel) : channel == log.name();
  }
};

/// The set of all ValueViews. A view exists for as long as it has readers. Owned by the ValueTable. Callers must hold
/// the journal's lock.
///
/// Each change is matched against the patterns that share its channel's prefix, at the publisher's expense. To bound
/// that cost, patterns beyond kMaxCrowd are *untracked*: changes are not matched against them. Their readers wake up
/// on every change, through `anyChange`, and do the matching themselves. An untracked view always scans the table, and
/// its `floor` is not maintained.
class ValueViews {
 public:
  static constexpr std::size_t kMaxInIndex = 16'384;
  static constexpr std::size_t kMaxTotal = 524'288;  ///< total index entries of all views, about 32 MiB
  static constexpr std::size_t kMaxCrowd = 2048;     ///< limit on the patterns that one change is matched against
  /// This many patterns per prefix are tracked even beyond kMaxCrowd, so that one reader with many patterns cannot make
  /// the patterns of all other prefixes untracked.
  static constexpr std::size_t kAlwaysTracked = 16;

  explicit ValueViews(WakeList& wakes) : wakes_(wakes) {}

  /// Registers `loop` as a reader of the channel or pattern `name`, creating its view if necessary. Returns null if
  /// that would exceed `most` views.
  Log* join(std::string_view name, unsigned loop, std::uint64_t floor, std::size_t most);
  /// Destroys the view of `log`. Call it when `log` has lost its last reader. Returns false if `log` does not belong to
  /// a view.
  bool release(const Log& log);
  [[nodiscard]] ValueView& of(const Log& log) { return *by_log_.at(&log); }
  /// Chooses the view's `search` method and builds its index if it gets one. If `time` runs out, the view is left
  /// Indexing, and the next call continues.
  void decide(ValueView& view, const ValuesByName& values, SearchTime& time);
  /// Returns a log that wakes its loops whenever any value changes. Loops with untracked views read it. Needs no lock.
  [[nodiscard]] const Log* anyChange() const { return &any_change_; }

  /// Updates the views that contain `value` and wakes their readers. `before` is the position of the channel's previous
  /// value in the order of changes (Value::place), or 0 if it had none.
  void noteChanged(const Value& value, std::uint64_t before);
  void noteForgotten(const Value& removal);
  /// Drops all indexes, sets the floor of every view and wakes all readers. Call it when the table's contents have been
  /// replaced.
  void startAnew(std::uint64_t floor);

  /// Returns the number of streams that read the channel's value, by name or through a pattern.
  [[nodiscard]] std::size_t subscribers(std::string_view channel);
  /// Returns the number of streams that read the channel's value by name.
  [[nodiscard]] std::uint32_t subscribersByName(std::string_view channel) const;
  /// Returns the maximum number of patterns that one change may have to be matched against. See Views::crowd.
  [[nodiscard]] std::size_t crowd() const { return patterns_.crowd(); }
  /// Returns how many times a view has had to fall back to scanning the table.
  [[nodiscard]] std::uint64_t walked() const { return walked_; }

 private:
  template <typename Each>
  void forEachOf(std::string_view channel, const Each& each);
  void addPattern(ValueView& view);
  void removePattern(ValueView& view);
  void addToIndex(ValueView& view, const Value& value);
  void dropIndex(ValueView& view, ValueView::Search next);

  WakeList& wakes_;
  std::map<std::string_view, std::unique_ptr<ValueView>> all_;
  std::unordered_map<const Log*, ValueView*> by_log_;
  Views patterns_;  ///< finds the tracked views whose patterns match a channel
  std::unordered_map<std::string, std::size_t> tracked_by_prefix_;
  std::unordered_set<const ValueView*> untracked_;
  StoredLog any_change_{"", ValueView::kLogFloor};
  std::size_t indexed_ = 0;
  std::uint64_t walked_ = 0;
};

}  // namespace sse::channel
