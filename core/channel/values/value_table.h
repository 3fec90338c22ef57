#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "channel/values/value.h"
#include "channel/values/value_views.h"

namespace sse::channel {

/// Stores the current value of each channel, independently of the history. Each change gets a new *place*, which is a
/// position in the order of all changes (see value.h), and the channel's previous value is dropped. A snapshot, a
/// resume, a slow reader and live delivery therefore all use the same operation: read the values after a cursor.
///
/// For example, `a` is set at 1, `b` is set at 2, `a` is set again at 3, and `b` is removed at 4. A reader at 1
/// receives `a` from 3 and the removal of `b` from 4. Once that removal is forgotten, `floor()` is 4, and a reader at 1
/// must discard its values and start over.
///
/// The table only stores values; ValueIntake decides which value wins. Owned by the journal. Callers must hold the
/// journal's lock.
class ValueTable {
 public:
  struct Rows {
    ValuesByName by_name;
    ValuesByPlace by_place;
    std::map<std::uint64_t, std::int64_t> removals;  ///< arrival time of each removal in microseconds, by place
    std::size_t value_bytes = 0;
    std::size_t removal_bytes = 0;
  };
  /// Maximum number of values or patterns that one read examines. Together with SearchTime, this bounds how long the
  /// journal's lock is held.
  static constexpr std::size_t kMaxSteps = 4096;

  explicit ValueTable(WakeList& wakes) : views(wakes) {}

  /// Returns the approximate memory that `entry` uses as a value, in bytes.
  [[nodiscard]] static std::size_t bytesOf(const Entry& entry);
  [[nodiscard]] const Rows& rows() const { return rows_; }
  /// Returns the channel's value or removal, or null if it has neither.
  [[nodiscard]] Value* find(std::string_view channel);
  /// Stores `value` in place of its channel's previous value, and wakes the channel's readers.
  void put(Value value, std::int64_t now_us);
  /// Erases a value or removal from the table and returns it. Raises the floor to at least its change number.
  Value forget(const Value& kept);
  /// Empties the table and returns the old rows, so that the caller can free them after releasing the lock.
  [[nodiscard]] Rows clear();

  /// Returns the change number up to which removals may have been forgotten.
  [[nodiscard]] std::uint64_t floor() const { return floor_; }
  void setFloor(std::uint64_t floor);

  /// Appends to `out` the changes after `cursor` in the `wanted` channels and patterns, up to about `max_bytes`, and
  /// advances `cursor.place`. Stops early if `time` runs out. Returns true if no changes remain.
  bool read(std::span<ValueView* const> wanted, ValueCursor& cursor, std::size_t max_bytes, SearchTime& time,
            std::vector<Value>& out);

  ValueViews views;

 private:
  void unlink(const Value& value);

  Rows rows_;
  std::uint64_t floor_ = 0;
};

}  // namespace sse::channel
