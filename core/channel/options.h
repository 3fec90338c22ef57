#pragma once

#include <array>

#include "sse/option.h"

namespace sse::channel {

inline constexpr std::array kOptions = std::to_array<Option>({
    {.key = "history.max_events",
     .type = OptionType::Integer,
     .default_text = "1000",
     .help = "maximum number of events kept per channel for clients that resume",
     .min = 0,
     .reload = true},
    {.key = "history.max_bytes",
     .type = OptionType::Size,
     .default_text = "1MiB",
     .help = "memory limit for the history of one channel",
     .reload = true},
    {.key = "history.max_age",
     .type = OptionType::Duration,
     .default_text = "10m",
     .help = "how long an event stays in the history",
     .min = 0,
     .reload = true},
    {.key = "history.budget",
     .type = OptionType::Size,
     .default_text = "256MiB",
     .help = "memory limit for the history of all channels on this node",
     .min = 1 << 20,
     .reload = true},
    {.key = "latest.budget",
     .type = OptionType::Size,
     .default_text = "512MiB",
     .help = "memory limit for the current values of all channel groups with latest enabled; at the limit, new or "
             "larger values are rejected with status 507",
     .min = 1 << 10,
     .reload = true},
    {.key = "grow.max_bytes",
     .type = OptionType::Size,
     .default_text = "64MiB",
     .help =
         "memory limit for the events of one run; applies to runs instead of history.max_events and history.max_bytes",
     .min = 1 << 10,
     .reload = true},
    {.key = "grow.remember",
     .type = OptionType::Duration,
     .default_text = "24h",
     .help = "how long a channel stays closed after it has ended",
     .min = 1000,
     .reload = true},
    {.key = "grow.max_ended",
     .type = OptionType::Integer,
     .default_text = "100000",
     .help = "maximum number of ended channels to remember; the oldest is evicted first",
     .min = 1,
     .reload = true},
    {.key = "grow.state_budget",
     .type = OptionType::Size,
     .default_text = nullptr,
     .help = "memory limit for the state of all runs and Durable Streams, excluding their events; defaults to the "
             "value of history.budget, or less if limits.memory leaves no room for that",
     .min = 64 << 10,
     .reload = true},
    {.key = "stream.backlog_events",
     .type = OptionType::Integer,
     .default_text = "256",
     .help = "number of events buffered per channel for live subscribers; a subscriber that falls further behind is "
             "disconnected and can resume",
     .min = 1,
     .reload = true},
    {.key = "stream.backlog_bytes",
     .type = OptionType::Size,
     .default_text = "1MiB",
     .help = "memory limit for the events buffered per channel for live subscribers",
     .min = 1 << 10,
     .reload = true},
    {.key = "limits.channels",
     .type = OptionType::Integer,
     .default_text = "1000000",
     .help = "maximum number of channels with subscribers or history; the channel that has been unused the longest is "
             "evicted first",
     .min = 1,
     .reload = true},
});

}  // namespace sse::channel
