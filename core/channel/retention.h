#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "channel/limits.h"
#include "channel/lookahead.h"
#include "channel/patterns/view_fill.h"
#include "channel/policies.h"
#include "channel/reading.h"
#include "channel/store.h"
#include "channel/stored_log.h"
#include "channel/version_vector.h"

namespace sse::channel {

/// When to look at which channel, because its oldest event gets too old then. Needed only for channels that grow,
/// and if channels keep events for different times: else the oldest event of all is the first to go. Owned by
/// Retention, under the journal's lock.
class AgeOrder {
 public:
  /// Nothing happens if `log` is to be looked at already.
  void add(StoredLog& log, std::int64_t due_us) {
    if (log.extra().due != 0) return;
    log.extras().due = due_us;
    order_.emplace(due_us, &log);
  }
  void remove(StoredLog& log) {
    if (log.extra().due != 0) order_.erase({std::exchange(log.extras().due, 0), &log});
  }
  /// Takes out the first channel, if its time has come; else null.
  [[nodiscard]] StoredLog* takeDue(std::int64_t now_us) {
    if (order_.empty() || order_.begin()->first > now_us) return nullptr;
    StoredLog* log = order_.begin()->second;
    remove(*log);
    return log;
  }

 private:
  std::set<std::pair<std::int64_t, StoredLog*>> order_;
};

/// The channels that have lost events, in the order of their last loss. A link to a peer remembers the last stamp that
/// it has seen, and looks only at later ones. A channel moves only if a link has looked at it since its last move. So
/// as long as all peers keep up, a dropped event costs one comparison. Owned by Retention.
class LossOrder {
 public:
  /// `log` has lost an event that was published at `published_at`.
  void touch(StoredLog& log, std::int64_t published_at) {
    LossMark& loss = log.extras().loss;
    loss.published_at = std::max(loss.published_at, published_at);
    if (loss.stamp > seen_) return;
    remove(log);
    order_.emplace_hint(order_.end(), loss.stamp = ++last_, &log);
  }
  void remove(const StoredLog& log) { order_.erase(log.extra().loss.stamp); }
  /// The first channel with a higher stamp than `stamp`; null if there is none.
  [[nodiscard]] const StoredLog* after(std::uint64_t stamp) {
    const auto found = order_.upper_bound(stamp);
    if (found == order_.end()) return nullptr;
    seen_ = std::max(seen_, found->first);
    return found->second;
  }

 private:
  std::map<std::uint64_t, const StoredLog*> order_;
  std::uint64_t last_ = 0;
  std::uint64_t seen_ = 0;  ///< the highest stamp that `after` has given
};

/// Decides what the journal keeps. The only code that removes entries and channels: by number, size, age and the node's
/// budget. Entries that live readers or connected peers have not read yet may stay longer than the history, up to the
/// limits `backlog_*` and `burst`. Owned by the journal; the caller of each function holds the journal's lock.
///
/// The budget takes the oldest entry of all. But while runs hold more than half of it, those that have ended go first.
class Retention {
 public:
  Retention(const Tag& own, Store& store, const Limits& limits)
      : own_(own), store_(store), limits_(limits), policies_(limits) {}

  void setLimits(const Limits& limits) {
    limits_ = limits;
    policies_.take(limits);
  }
  [[nodiscard]] const Limits& limits() const { return limits_; }
  [[nodiscard]] const Policy& policyOf(const StoredLog& log) const { return policies_.of(log); }
  /// Sets the time to `now_us`, unless it was later already.
  void advance(std::int64_t now_us) { latest_us_ = std::max(latest_us_, now_us); }
  [[nodiscard]] std::int64_t latest() const { return latest_us_; }

  /// The log of `channel`, which is made if there is none. Null: limits.channels is reached, and every channel is in
  /// use.
  StoredLog* findOrMake(std::string_view channel, std::int64_t now_us);
  /// As Journal::prepareView; also true if there is no room for the view. `arrived`: as ViewFill takes it. Before it
  /// makes a view, it removes those beyond Limits::idle_views.
  bool prepareView(std::string_view pattern, const VersionVector& arrived, std::int64_t now_us);
  /// Call it after an entry was added to `log`: removes what is over the limits, there and in the whole journal.
  void enforce(StoredLog& log);
  /// Removes all events of `log`, because its channel is deleted. The event `deletion`, which was published at
  /// `published_at`, is appended next.
  void clear(StoredLog& log, const Identity& deletion, std::int64_t published_at);
  /// Removes all events, because another log numbers those that follow. Everything up to `position` counts as gone.
  void startAnew(std::uint64_t position);
  /// `log` has no reader any more: keeps what history needs, and forgets the channel if nothing is left of it.
  void release(StoredLog& log, std::int64_t now_us);
  /// Notes that an event of a peer is not kept, because there is no room for its channel. Clients that resume from
  /// before it are told a gap.
  void noteUnkept(const Identity& event);
  /// Notes a lost range that a peer has told, in `log` and in the views of that. False if it was noted before.
  bool noteLoss(StoredLog& log, const Entry& loss, std::int64_t now_us);
  /// The event at `position` is not kept in `log`, or in its views. Readers get it from the transport's log.
  void noteSkipped(StoredLog& log, std::uint64_t position);
  /// The newest entry may belong in `view`, whose pattern was not tried. So it counts as lost there.
  void noteUntried(StoredLog& view, const Entry& entry);
  /// Call it after the RunState of `log` has changed, other than by a piece: counts it and sets its deadline.
  void updateRunState(StoredLog& log);
  /// The channels that are made of Edits, by the position of the newest.
  [[nodiscard]] const std::map<std::uint64_t, StoredLog*>& edited() const { return edited_; }
  /// Removes all that this node knows of a channel that has begun to grow. A log is asked when it is next needed.
  void forgetRunState(StoredLog& log);
  /// Removes what is too old, at most `max` entries and channels. True if there is more to do.
  bool sweep(std::int64_t now_us, std::size_t max);

  /// What peers have read of this node's own events.
  Feeding feeding;
  /// For each epoch, the newest event that is gone and may have been in any channel. Example: channel `a` is forgotten
  /// with event 7 of epoch `x`. From then on this is `{x: 7}`, and a client that has only `{x: 6}` may miss something,
  /// whatever it reads.
  VersionVector lost_anywhere;
  /// For each epoch, the highest number in a lost range that a peer has told. No position says that these are gone.
  VersionVector never_came;
  /// The log of broadcasts stands for `lost_anywhere`, too.
  LossOrder loss_order;
  RunCounts runs;
  /// The Ends of channels whose writers are lost. `sweep` adds them each second until they have ended.
  std::vector<EntryRef> overdue;
  /// The silence of writers counts from this time on at the earliest.
  std::int64_t silence_from_us = 0;
  /// The log that this node follows has nothing up to this position.
  std::uint64_t log_begins = 0;
  /// Number of that log's newest event which says that it may have lost some before; 0: none is known.
  std::uint64_t log_loss = 0;

  /// Up to this position the log may have runs that this node does not know. 0: it has none.
  [[nodiscard]] std::uint64_t unknownUpto() const { return unknown_upto_ > log_begins ? unknown_upto_ : 0; }
  /// Position of the newest of this node's own events that fell away, other than by a deletion.
  [[nodiscard]] std::uint64_t ownLost() const { return own_lost_; }
  /// The same of every event.
  [[nodiscard]] std::uint64_t anyLost() const { return any_lost_; }
  /// Channels that are not known any more may have had events up to this position.
  [[nodiscard]] std::uint64_t forgottenFloor() const { return forgotten_floor_; }
  /// What limits have taken since the start.
  [[nodiscard]] const Losses& losses() const { return losses_; }

 private:
  class Sweep;

  std::size_t enforce(StoredLog& log, std::size_t most);
  bool makeRoom();
  [[nodiscard]] const Entry* oldestOfEndedRuns();
  void evictForBudget(const Entry& entry);
  void evictOldest(StoredLog& log);
  void dropOldest(StoredLog& log);
  void forget(StoredLog& log);
  void forgetForRoom();
  bool shrinkIdleViews(std::int64_t now_us);
  void countState(StoredLog& log);
  [[nodiscard]] bool unread(const Entry* entry) const;
  [[nodiscard]] bool awaited(const Entry& entry, const StoredLog& log) const;
  [[nodiscard]] std::int64_t dueAt(const StoredLog& log) const;
  [[nodiscard]] std::int64_t runDueAt(const StoredLog& log) const;
  void forgetRun(StoredLog& log);

  const Tag own_;
  Store& store_;
  Limits limits_;
  Policies policies_;
  AgeOrder ages_;
  std::int64_t latest_us_ = 0;
  std::uint64_t own_lost_ = 0;
  std::uint64_t any_lost_ = 0;
  std::uint64_t forgotten_floor_ = 0;  ///< of channels that are not known any more
  std::uint64_t unknown_upto_ = 0;
  std::size_t spared_runs_ = 0;   ///< how often `forgetForRoom` has spared a run that no eviction has paid for
  std::set<StoredLog*> swollen_;  ///< channels that keep more than their history until readers and peers have it
  Losses losses_;
  std::uint64_t aged_ = 0;                      ///< entries up to this position are too old, or in channels that grow
  std::map<std::uint64_t, StoredLog*> ended_;   ///< by LocalRunState::end_order
  std::uint64_t emptied_ = 0;                   ///< of those up to this key, the budget has taken all but the End
  std::map<std::uint64_t, StoredLog*> edited_;  ///< by LocalRunState::edit_order
  std::map<const StoredLog*, ViewFill> fills_;  ///< of the views that lack their older events still

 public:
  Lookahead lookahead{store_, policies_};  ///< behind the members that it is made of
};

}  // namespace sse::channel
