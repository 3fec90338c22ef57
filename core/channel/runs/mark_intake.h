#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "channel/position_names.h"
#include "channel/retention.h"
#include "channel/store.h"
#include "channel/wake_list.h"

namespace sse::channel {

/// The result of offering an event to the journal.
enum class Admitted : std::uint8_t { Yes, NoRoom, Rejected };

/// Adds events with a mark (see mark.h) to the journal. It accepts or rejects each mark, depending on the state of the
/// channel's run. Owned by Intake. Callers must hold the journal's lock. A parameter named `log` is a channel's
/// in-memory history, not the transport's event log.
///
/// With an event log, a mark cannot be validated without the marks before it. A node that started reading in the middle
/// of a run therefore skips that channel's marks until it has recovered the channel (Runs::recover). The channel's
/// readers then fetch the skipped marks from the event log.
class MarkIntake {
 public:
  using Link = std::function<void(Entry& entry, const Arrival& arrival)>;
  /// `link` is called to add an entry to the store.
  MarkIntake(const Tag& own, const PositionNames& names, Store& store, Retention& retention, WakeList& wakes, Link link)
      : own_(own), names_(names), store_(store), retention_(retention), wakes_(wakes), link_(std::move(link)) {}

  /// Validates the mark of `entry`, which must have one, and appends the entry if it is accepted. A mark that the relay
  /// rules reject may still be stored, hidden from readers, and then also returns Admitted::Yes. Without an event log,
  /// a writer mark created on this node is numbered with the next journal position, regardless of `arrival`.
  Admitted admit(const EntryRef& entry, const Arrival& arrival);
  /// Records that the channel `log` received an event without a mark, which may keep its run alive.
  void noteOrdinary(StoredLog& log, const Entry& entry, const Arrival& arrival) {
    log.plain = true;
    if (log.growth) keepAlive(log, entry, arrival);
  }
  /// Records that readers of all channels receive a gap at `position`.
  void noteLossAnywhere(std::uint64_t position) { loss_anywhere_ = newest_hole_ = position; }
  /// Records a bounded hole (see log_holes.h) at `position`.
  void noteBoundedHole(std::uint64_t position) { newest_hole_ = position; }
  /// Discards the runs that depend on events after the position `survivor`, because the event log has lost those
  /// events. The marks of these channels are skipped until they have been recovered. It visits every channel.
  void rollBack(std::uint64_t survivor, std::int64_t now_us);
  /// With an event log, adds the newest hole for all channels to the history of `log` if it affects the channel's
  /// run. Call it before adding any entry to a channel that has had a mark, and before a reader joins a run.
  void keepLossIn(StoredLog& log);
  /// Returns the run state of the channel `log`, creating it if necessary.
  LocalRunState& runStateOf(StoredLog& log);
  /// Returns the channels whose marks this node has started to skip since the last call.
  [[nodiscard]] std::vector<std::string> takeSkipped() { return std::exchange(skipped_, {}); }

  /// With an event log, returns true if the mark at `position` is known to have been accepted, even if its channel has
  /// been evicted since. The journal must have reached `position`.
  [[nodiscard]] bool hasAccepted(std::uint64_t position) const {
    return position > unaccepted_.forgotten() && !unaccepted_.contains(position);
  }
  /// Returns true once any channel has had a mark.
  [[nodiscard]] bool anyCame() const { return any_came_; }
  /// Returns the position most recently passed to `noteLossAnywhere`.
  [[nodiscard]] std::uint64_t lossAnywhere() const { return loss_anywhere_; }
  /// With an event log, returns the newest position at which events of any channel may have been lost, or a position
  /// before every mark if there is none. It can predate this node's journal, because recovery reads older events.
  [[nodiscard]] std::uint64_t lossInLog() const {
    return std::max(loss_anywhere_, names_.base() + retention_.holes.newest());
  }
  /// Like `lossInLog`, but ignores bounded holes.
  [[nodiscard]] std::uint64_t unboundedLoss() const {
    return std::max(loss_anywhere_, names_.base() + retention_.holes.newestUnbounded());
  }
  /// Returns the newest position up to which this node has missed events that other nodes may have read, or 0.
  [[nodiscard]] std::uint64_t skippedUpto() const {
    return loss_anywhere_ > names_.base() + retention_.holes.newestUnbounded() ? loss_anywhere_ : 0;
  }
  /// Returns true if an ordinary event at `position` comes after the End of one of its channels, or is addressed to a
  /// channel that consists of Edits. Without an event log, also returns true for an Edit that deletes its channel and
  /// would be rejected.
  [[nodiscard]] bool isBehindEnd(const Entry& entry, std::uint64_t position) const;

 private:
  Admitted validate(const EntryRef& entry, std::uint64_t position, const Arrival& arrival);
  Admitted admitFromLog(StoredLog& log, const Mark& mark, const Stamped& stamped, const Arrival& arrival);
  Admitted admitFromRelay(StoredLog& log, const WriterMark& mark, EntryRef entry, Arrival arrival);
  Admitted admitEdit(StoredLog& log, const EditMark& mark, const EntryRef& entry, const Arrival& arrival);
  [[nodiscard]] bool needsPast(const LocalRunState& run_state, const Mark& mark) const;
  void skip(StoredLog& log, std::uint64_t position);
  void addGap(StoredLog& log, std::int64_t now_us);
  void append(StoredLog& log, Entry& entry, const Arrival& arrival);
  void keepAlive(StoredLog& log, const Entry& entry, const Arrival& arrival);
  void undoLost(LocalRunState& run_state, const Entry& end) const;

  const Tag own_;
  const PositionNames& names_;
  Store& store_;
  Retention& retention_;
  WakeList& wakes_;
  const Link link_;
  bool any_came_ = false;
  std::uint64_t loss_anywhere_ = 0;
  std::uint64_t newest_hole_ = 0;  ///< like `loss_anywhere_`, but includes bounded holes
  std::vector<std::string> skipped_;
  RejectedRanges unaccepted_;  ///< marks from the event log, of all channels, that were rejected or not validated
};

}  // namespace sse::channel
