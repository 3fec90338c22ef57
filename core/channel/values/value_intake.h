#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "channel/position_names.h"
#include "channel/values/value_groups.h"
#include "channel/values/value_table.h"
#include "sse/result.h"

namespace sse::channel {

/// Applies events to the ValueTable. It decides which events are current values, which of two competing values wins,
/// and when a removal is forgotten. Owned by the journal. Callers must hold the journal's lock.
///
/// A *removal* records that a channel's value was removed. The *saved copy* is the copy of the values that a persistent
/// transport stores.
///
/// With an event log, the higher event number wins. With the relay, the higher stamp wins, and the higher epoch breaks
/// a tie. A stamp is the Unix time in microseconds, raised above every stamp that the node has seen. An event published
/// in reaction to a value therefore replaces that value regardless of clock skew. An event from a node on which the
/// group is not configured has no stamp, so its stamp is derived from its age.
class ValueIntake {
 public:
  /// Without an event log, the state is always Serving.
  enum class State : std::uint8_t {
    Serving,
    Stale,    ///< the journal has missed events, so the table must be reloaded
    Loading,  ///< new events are applied while older events and the saved copy are being read
  };
  /// The newest forgotten removal of one epoch.
  struct Forgotten {
    std::uint64_t number = 0;
    std::uint64_t stamp = 0;
  };
  struct Counts {
    std::uint64_t refused = 0;          ///< publishes rejected because of `latest.budget`
    std::uint64_t short_of_memory = 0;  ///< publishes rejected because of the node's memory limit
    std::uint64_t unsavable = 0;        ///< publishes rejected because the saved copy cannot be written
    std::uint64_t forgotten_early = 0;  ///< removals forgotten before their time because of `latest.budget`
  };
  /// The effect on the budget of the earlier entries in a batch. They are tracked separately because they reach the
  /// table only after the event log has stored them.
  struct Pending {
    std::map<std::string_view, std::int64_t> bytes;  ///< new size of each channel's value, or 0 if it is removed
    std::int64_t growth = 0;
  };

  ValueIntake(const ValueGroups& groups, const PositionNames& names, const Limits& limits, ValueTable& table)
      : groups_(groups), names_(names), limits_(limits), table_(table), on_(groups.any()) {}

  /// Returns true if any group has `latest` enabled. If none does, no other function needs to be called.
  [[nodiscard]] bool isOn() const { return on_; }
  /// Checks whether this node may publish `entry`. If so, accounts for it in `pending` and returns null. Otherwise
  /// returns Code::InvalidArgument if the event cannot be a value, `overValueBudget()` if it exceeds `latest.budget`,
  /// or Code::Unavailable if memory is short, changes cannot be saved or too many removals are waiting to be saved.
  [[nodiscard]] std::shared_ptr<const Error> refusalOf(const Entry& entry, Pending& pending);
  /// If `entry` is a value or a removal, replaces it with a copy that has a stamp. Call it before publishing, and only
  /// without an event log.
  void stamp(EntryRef& entry);
  /// Applies `entry` to the table if it is a winning value or removal. Call it for every event that the journal
  /// receives, whether or not the history retains it.
  void add(const EntryRef& entry, std::int64_t now_us);
  /// Applies a value or removal from a peer's table, if it wins against the local one.
  void merge(const EntryRef& entry, std::uint64_t stamp, std::int64_t now_us);
  /// Adds a saved value from an earlier epoch, unless the channel already has a value or a removal.
  void addEarlier(const EntryRef& entry);
  /// Records that the journal has missed events. With an event log, the table becomes State::Stale.
  void noteLoss();
  /// Forgets at most `most` removals that have expired, or that push the removals above a quarter of the budget.
  /// Returns true if more remain to be forgotten.
  bool sweep(std::int64_t now_us, std::size_t most);

  /// Returns how many changes have been applied to the table. Only meaningful without an event log.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }
  [[nodiscard]] const std::map<Tag, Forgotten>& forgotten() const { return forgotten_; }
  [[nodiscard]] const Counts& counts() const { return counts_; }

  State state = State::Serving;
  /// With an event log, the event number up to which the saved copy is complete. Later removals are never forgotten.
  std::uint64_t saved = 0;
  bool can_save = true;  ///< false while the saved copy cannot be written; changes are then rejected

 private:
  [[nodiscard]] bool isChange(const Entry& entry) const;
  [[nodiscard]] std::shared_ptr<const Error> reserve(const Entry& entry, Pending& pending);

  const ValueGroups& groups_;
  const PositionNames& names_;
  const Limits& limits_;
  ValueTable& table_;
  const bool on_;
  std::uint64_t highest_stamp_ = 0;
  std::uint64_t changes_ = 0;
  std::uint64_t earlier_ = 0;  ///< the last Value::place that `addEarlier` assigned
  std::map<Tag, Forgotten> forgotten_;
  Counts counts_;
};

/// Returns the error for a publish that exceeds `latest.budget`. It is always the same object, so callers can compare
/// pointers. [any]
[[nodiscard]] const std::shared_ptr<const Error>& overValueBudget();

/// Returns the current time as a stamp, in microseconds since the Unix epoch. [any]
[[nodiscard]] std::uint64_t stampOfNow();

}  // namespace sse::channel
