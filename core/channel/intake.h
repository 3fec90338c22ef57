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

/// Adds events to the store. It detects duplicates, numbers new events, notifies the loops, and lets Retention enforce
/// the limits. Owned by the journal; the caller of each function holds the journal's lock.
///
/// An event is added to the logs of its channels and to their *views*. A view holds the events of all channels that
/// match a pattern (see patterns/views.h).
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
  /// Limits the memory of the remembered idempotency keys.
  void limitKeys(std::size_t bytes) { idempotency_.limitMemory(bytes); }
  void sweepKeys(std::int64_t now_us) { idempotency_.sweep(now_us); }
  /// Counts the keys whose retry would be published again. An event log detects duplicates by itself.
  [[nodiscard]] std::uint64_t evictedKeys() const { return names_.followsLog() ? 0 : idempotency_.evicted(); }
  /// Validates submissions when the transport has an event log. Rejects those that break the rules for current values
  /// (see ValueIntake), and those whose channel's run has ended. An event that is already stored is rejected if it
  /// follows the run's end or its mark was not accepted.
  void review(std::span<Submission> submissions);
  /// Returns the ID of an earlier event with this idempotency key and the same content, if it is still remembered.
  [[nodiscard]] std::optional<Identity> findKey(std::string_view key, std::int64_t now_us) const;
  /// `duplicate` is a retry of an earlier publish. Returns true if that earlier event precedes the run that is now open
  /// in one of its channels.
  [[nodiscard]] bool precedesOpenRun(const Submission& duplicate, std::int64_t now_us) const;
  /// Adds a peer's event. Returns false if it is a duplicate.
  bool addForeign(const EntryRef& entry, std::int64_t now_us);
  /// Records a lost range from a peer, unless it is already known or later events have arrived. `quiet` means that
  /// there are no readers yet, so a journal entry is usually unnecessary. Returns true if an entry was added.
  bool addLoss(const EntryRef& loss, bool quiet, std::int64_t now_us);
  /// Adds an entry for a lost range, for which every reader receives a `gap`.
  void addGap(const Identity& upto, std::int64_t now_us);
  /// Adds events and lost ranges as late history (see Arrivals), followed by a `gap` for each of their channels.
  ///
  /// For example, subscribers have read positions 1 to 5. Three late events get positions 6 to 8, the `gap` gets 9, and
  /// the next event gets 10.
  /// - A client that resumes from 5 receives the `gap`, then 10.
  /// - A client that requests `earliest` receives 1 to 8, then 10.
  /// - If that client resumes from 7, it receives 8, then 10.
  void addLate(std::span<const EntryRef> entries, std::int64_t now_us);
  /// Returns the position up to which a client that resumes from `position` receives late history. In the example for
  /// `addLate`, this is 9 for positions 6 to 8. Any other position is returned unchanged, which means no late history.
  [[nodiscard]] std::uint64_t pastUntil(std::uint64_t position) const;

  /// The highest event number received from each epoch, except this process's own.
  VersionVector arrived;
  /// The number of the first event received from each epoch, if no earlier event of that epoch was lost.
  VersionVector firsts;
  MarkIntake marks;
  /// Returns the position of the newest event published on this node, or 0 if there is none.
  [[nodiscard]] std::uint64_t ownHead() const { return own_head_; }

 private:
  /// The range of positions assigned by one call to `addLate`.
  struct Stretch {
    std::uint64_t first = 0;
    std::uint64_t last = 0;   ///< position of the last event
    std::uint64_t until = 0;  ///< position of the last `gap`
  };

  bool addEvent(const EntryRef& entry, Arrival arrival);
  void noteHoleInLog(const Entry& hole, std::int64_t now_us);
  void dropUnkept(const Entry& entry, std::int64_t now_us);
  StoredLog* noteLoss(const Entry& loss, std::int64_t now_us);
  bool addOneLate(const EntryRef& entry, std::int64_t now_us);
  void reviewOne(Submission& submission);
  Admitted admit(const EntryRef& entry, const Arrival& arrival);
  bool link(Entry& entry, const Arrival& arrival);
  [[nodiscard]] std::vector<StoredLog*> logsOf(const Entry& entry, std::int64_t now_us);
  void addViews(StoredLog& channel, std::vector<StoredLog*>& more, std::vector<StoredLog*>& untried);
  void notify(StoredLog& log, const Entry& entry, std::int64_t now_us);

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
