#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "channel/idempotency.h"
#include "channel/position_names.h"
#include "channel/retention.h"
#include "channel/runs/mark_intake.h"
#include "channel/store.h"
#include "channel/submission.h"
#include "channel/values/value_intake.h"
#include "channel/version_vector.h"
#include "channel/wake_list.h"

namespace sse::channel {

/// Takes events into the store: finds repeats, numbers what is new, tells the loops, and has Retention make room. Owned
/// by the journal; the caller of each function holds the journal's lock.
class Intake {
 public:
  Intake(const Tag& own, const PositionNames& names, Store& store, Retention& retention, WakeList& wakes,
         ValueIntake& values)
      : marks(own, names, store, retention, wakes,
              [this](Entry& entry, const Arrival& arrival) { link(entry, arrival); }),
        own_(own),
        names_(names),
        store_(store),
        retention_(retention),
        wakes_(wakes),
        values_(values) {}

  /// Adds an event that was published on this node. Sets `outcome` and `identity` of the submission.
  void publish(Submission& submission, std::int64_t now_us);
  /// Prepares the CPU's cache for a `publish` of this entry that follows soon.
  void prefetchKey(const Entry& entry) const;
  /// With a log: refuses what ValueIntake does, and submissions whose channel has ended. One that the log has already
  /// is refused if it stands behind the End, or if its mark was left out.
  void review(std::span<Submission> submissions);
  /// The event that has come with this key and the same content, if that is remembered.
  [[nodiscard]] std::optional<Identity> findKey(std::string_view key, std::int64_t now_us) const;
  /// Adds an event of a peer, unless it is here already: then false.
  bool addForeign(const EntryRef& entry, std::int64_t now_us);
  /// Adds a lost range of a peer, unless it is known or later events have come. `quiet`: there are no readers yet, so
  /// it needs no entry. True if it has got one.
  bool addLoss(const EntryRef& loss, bool quiet, std::int64_t now_us);
  /// Adds the entry of a lost range, which tells every reader a `gap`.
  void addGap(const Identity& upto, std::int64_t now_us);
  /// Adds events and lost ranges as late history, and behind them a `gap` for each of their channels.
  ///
  /// Example: subscribers have read positions 1 to 5. Three late events get 6, 7 and 8, the `gap` 9, the next event 10.
  ///   a client that returns with 5         gets the `gap`, then 10
  ///   a client that asks for `earliest`    gets 1 to 8, then 10
  ///   the same client, back with 7         gets 8, then 10
  void addLate(std::span<const EntryRef> entries, std::int64_t now_us);
  /// Up to which position a client that resumes at `position` is shown late history. In the example: 9 for the
  /// positions 6 to 8. For all others it is the position itself, so none.
  [[nodiscard]] std::uint64_t pastUntil(std::uint64_t position) const;

  /// For each epoch but this process's own, the highest event number that has come.
  VersionVector arrived;
  /// For each epoch of which nothing was lost before it, the number of the first event.
  VersionVector firsts;
  MarkIntake marks;
  /// Position of the newest event that was published on this node; 0: there was none.
  [[nodiscard]] std::uint64_t ownHead() const { return own_head_; }

 private:
  /// The positions that one `addLate` has given.
  struct Stretch {
    std::uint64_t first = 0;
    std::uint64_t last = 0;   ///< of the events
    std::uint64_t until = 0;  ///< of the last `gap`
  };

  bool addEvent(const EntryRef& entry, Arrival arrival);
  void dropUnkept(const Entry& entry, std::int64_t now_us);
  StoredLog* noteLoss(const Entry& loss, std::int64_t now_us);
  bool addOneLate(const EntryRef& entry, std::int64_t now_us);
  void reviewOne(Submission& submission);
  Admitted admit(const EntryRef& entry, const Arrival& arrival);
  bool link(Entry& entry, const Arrival& arrival);
  [[nodiscard]] std::vector<StoredLog*> logsOf(const Entry& entry, std::int64_t now_us);
  void addViews(StoredLog& channel, std::vector<StoredLog*>& more, std::vector<StoredLog*>& untried);
  void tell(StoredLog& log, const Entry& entry, std::int64_t now_us);

  const Tag own_;
  const PositionNames& names_;
  Store& store_;
  Retention& retention_;
  WakeList& wakes_;
  ValueIntake& values_;
  IdempotencyIndex idempotency_;
  std::uint64_t own_head_ = 0;
  std::vector<Stretch> stretches_;
};

}  // namespace sse::channel
