#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "channel/patterns/match_time.h"
#include "channel/stored_log.h"
#include "match/pattern.h"

namespace sse::channel {

/// Finds the views of a channel. A *view* is the log of a pattern: it holds the events of all matching channels for the
/// streams that subscribe to the pattern, and is kept for a while after the last of them closes. Owned by the Store;
/// the caller of each function holds the journal's lock.
///
/// Each channel caches its views, so it is matched against each pattern only once. That happens when the channel is
/// next used, and only for patterns whose literal prefix (`beginning`) it starts with. The prefix of `*/eu` is empty.
class Views {
 public:
  /// Registers `log` as a view. Its name must be that of a pattern.
  void add(StoredLog& log);
  void remove(const StoredLog& log);
  /// The pattern of a log that was added.
  [[nodiscard]] const match::Pattern& patternOf(const StoredLog& log) const { return all_.at(&log).pattern; }
  /// Returns an upper bound on the number of patterns that one channel must be matched against. A pattern with a
  /// user-supplied regular expression counts as 200 patterns. The result determines how many events of a batch are
  /// appended at a time, so that matching them stays within MatchTime's budget.
  [[nodiscard]] std::size_t crowd() const;
  /// Renews the time budget for slow patterns if `now_us` differs from the previous call. See MatchTime.
  void enterStep(std::int64_t now_us) { time_.enterStep(now_us); }
  /// Returns the views whose patterns match the channel. If `untried` is given, MatchTime's budget applies: skipped
  /// views are appended to `untried`, and are tried again on the next call.
  [[nodiscard]] const std::vector<StoredLog*>& of(StoredLog& channel, std::vector<StoredLog*>* untried = nullptr) {
    const KnownViews& known = channel.extra().views;
    return known.changes == changes_ ? known.logs : update(channel, untried);
  }

 private:
  struct View {
    match::Pattern pattern;
    StoredLog* log;
    std::uint64_t number;  ///< value of `changes_` when the view was added
    MatchTime::Account time = {};
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  struct Group {
    /// Keyed by literal prefix, then by View::number.
    std::unordered_map<std::string, std::map<std::uint64_t, View*>, Hash, std::equal_to<>> views;
    std::multiset<std::size_t> sizes;  ///< number of views for each prefix
    std::size_t expressions = 0;       ///< number of views with a user-supplied regular expression
  };

  const std::vector<StoredLog*>& update(StoredLog& channel, std::vector<StoredLog*>* untried);

  std::unordered_map<const StoredLog*, View> all_;
  std::map<std::size_t, Group> groups_;  ///< keyed by the length of the literal prefix
  std::uint64_t changes_ = 0;
  MatchTime time_;
};

}  // namespace sse::channel
