#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "channel/journal.h"
#include "replica/catch_ups.h"
#include "replica/log_pages.h"
#include "replica/value_copy.h"

namespace sse::replica {

/// Fills the node's in-memory table of current values from the saved copy (value_copy.h) and the event log. The copy
/// has one row per channel. Its *state* holds a *saved number* for each channel group: the event number up to which the
/// group's rows are complete. Owned by SavedValues. [control]
///
/// For example, the copy is complete up to event 90 and the journal is at 100. The table applies event 101 and later
/// events as they arrive. The loader adds events 91 to 100 from the log, and then the rows of the copy. Some rows may
/// have been saved in the meantime, perhaps at event 110, so loading finishes only when the journal has caught up with
/// the log.
///
/// If the log has already evicted event 91, the loader waits for another node to save it. If no node does, the loader
/// records in the copy that the event is lost, so that all nodes are missing the same changes.
class ValueLoader {
 public:
  struct Parts {
    channel::Journal& journal;
    ValueCopy& copy;
    LogPages& pages;
    CatchUps& catch_ups;
    Loop& control;
    bool alone;  ///< no other node uses this event log
    std::function<std::uint64_t()> random;
    std::function<void(const Result<CopyState>&)> done;      ///< called once for each call to `load`
    std::function<void(const std::string& why)> incomplete;  ///< called when changes may have been lost
  };
  explicit ValueLoader(Parts parts);

  void load();

 private:
  [[nodiscard]] Identity head() const;
  /// Returns the lowest saved number among this node's groups, or nullopt if one of them has none.
  [[nodiscard]] std::optional<std::uint64_t> leastOf(const CopyState& state) const;
  void catchUp(std::function<void()> next);
  void begin();
  void reportSkippedHole();
  void reportHole();
  void reportLoss(const std::string& why);
  [[nodiscard]] CopyState fitted();
  void write(CopyState state, const char* loss);
  void replay(std::uint64_t after, std::uint64_t until);
  void onLost(std::uint64_t upto);
  void readRows(std::string from);
  void verifyState();
  void finish();

  const Parts parts_;
  channel::CurrentValues& values_;
  const std::vector<std::string>& groups_;
  CopyState state_;             ///< the state most recently read
  Clock::time_point moved_at_;  ///< when the lowest saved number in `state_` last changed
  /// The saved numbers that this loader wrote during the current load, by group. While a group still has that number,
  /// there is no point in waiting for another node to save its evicted events.
  std::map<std::string, std::uint64_t> written_;
  Tag intact_{};                 ///< the copy's token at the previous load; it changes when updates are lost
  std::set<std::string> added_;  ///< groups that this load added to the copy, so skipping their events is no loss
  std::uint64_t floor_ = 0;
  std::uint64_t margin_ = 0;  ///< how far to skip past the evicted events, to stay ahead of further eviction
  bool has_written_ = false;  ///< a state has been written since the last one was read
  bool has_loaded_ = false;
  std::uint64_t reported_upto_ = UINT64_MAX;  ///< holes up to this journal position need no further warning
  Registration retry_;
};

}  // namespace sse::replica
