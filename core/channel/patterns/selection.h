#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "channel/patterns/match_time.h"
#include "match/pattern.h"
#include "sse/channel_set.h"

namespace sse::channel {

/// The set of channels that a stream reads: those it names, and all that match its patterns. MatchTime limits the time
/// spent on slow patterns. [one thread]
class Selection final : public ChannelSet {
 public:
  /// `names` holds channel names and patterns. A pattern is represented by its ChannelPattern::name().
  explicit Selection(const std::vector<std::string>& names);

  /// If the time budget is used up, a slow pattern is assumed to match every channel that starts with the pattern's
  /// literal prefix. That is safe because subscribing to a pattern requires permission on all of those channels.
  [[nodiscard]] bool has(std::string_view channel) const override;
  /// Like `has`, but returns nullopt instead of assuming a match. Unlike `has`, it never renews the time budget.
  [[nodiscard]] std::optional<bool> tryHas(std::string_view channel) const;
  [[nodiscard]] bool hasByName(std::string_view channel) const;
  [[nodiscard]] bool hasPatterns() const { return !patterns_.empty(); }

 private:
  struct Timed {
    match::Pattern pattern;
    mutable MatchTime::Account account = {};
  };

  std::vector<std::string> names_;
  std::vector<Timed> patterns_;
  mutable MatchTime time_;
};

}  // namespace sse::channel
