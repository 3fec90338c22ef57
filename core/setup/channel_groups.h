#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "channel/limits.h"
#include "config/values.h"
#include "match/pattern.h"
#include "sse/config.h"
#include "sse/option.h"

namespace sse::setup {

inline constexpr Option kChannelGroups{
    .key = "channels",
    .type = OptionType::List,
    .default_text = nullptr,
    .help = "channel groups with their own history, presence or rate limit settings; the first matching group applies"};

/// The members of an object in `channels`. Omitted members default to the node's settings.
inline constexpr std::array kChannelGroupMembers = std::to_array<Option>({
    {.key = "match",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "channel name, or a pattern such as prices/*, that selects the channels of this group"},
    {.key = "history.max_events",
     .type = OptionType::Integer,
     .default_text = nullptr,
     .help = "maximum number of events kept per channel for clients that resume",
     .min = 0},
    {.key = "history.max_bytes",
     .type = OptionType::Size,
     .default_text = nullptr,
     .help = "memory limit for the history of one channel"},
    {.key = "history.max_age",
     .type = OptionType::Duration,
     .default_text = nullptr,
     .help = "how long an event stays in the history",
     .min = 0},
    {.key = "slow",
     .type = OptionType::String,
     .default_text = "close",
     .help = "how to handle slow subscribers: close the stream, skip old events and report a gap, or send only the "
             "latest event of each channel",
     .choices = "close,skip,latest"},
    {.key = "latest",
     .type = OptionType::Boolean,
     .default_text = "false",
     .help = "keep the current value of each channel, regardless of its age, for subscribers that request latest=true"},
    {.key = "presence",
     .type = OptionType::Boolean,
     .default_text = "false",
     .help = "list connected clients and send join and leave events; presence.channels can also enable this"},
    {.key = "publish_rate",
     .type = OptionType::Integer,
     .default_text = nullptr,
     .help = "maximum events per second per channel on each node, across all publishers",
     .min = 1},
});

/// Converts the option `channels` to the form that each module needs. Immutable. [any]
class ChannelGroups {
 public:
  explicit ChannelGroups(const config::Values& values);

  [[nodiscard]] const match::PatternList& patterns() const { return patterns_; }
  /// Returns the node-wide `limits`, extended with the pattern and policy of each group.
  [[nodiscard]] channel::Limits in(channel::Limits limits) const;
  /// Returns true if the channel's group enables presence.
  [[nodiscard]] bool hasPresence(std::string_view channel) const;
  /// Returns the patterns of the groups that enable presence.
  [[nodiscard]] std::vector<std::string> withPresence() const;
  /// Returns each group's `publish_rate`, or 0 for a group without one.
  [[nodiscard]] std::vector<std::uint64_t> rates() const;

 private:
  std::vector<Settings> items_;
  match::PatternList patterns_;
};

/// Returns a message for each invalid or duplicate pattern in `channels`. It omits where the option was set. [any]
std::vector<std::string> wrongGroups(const config::Values& values);

/// Returns a message for each group that is unreachable because an earlier group matches all its channels. [any]
std::vector<std::string> unusedGroups(const config::Values& values);

}  // namespace sse::setup
