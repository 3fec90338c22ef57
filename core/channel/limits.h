#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "match/pattern.h"
#include "memory/shares.h"

namespace sse {
class Settings;
}

namespace sse::channel {

/// What happens to a live subscriber that takes events more slowly than they come.
enum class Slow : std::uint8_t {
  Close,   ///< its stream is closed, and it may resume
  Skip,    ///< it misses what leaves the history, and is told a gap
  Latest,  ///< it gets the newest event of each channel
};

/// How a channel is kept.
struct Policy {
  std::size_t events = 1000;      ///< of its history
  std::size_t bytes = 1 << 20;    ///< of its history
  std::int64_t age_ms = 600'000;  ///< how long an event is kept
  Slow slow = Slow::Close;
  bool latest = false;  ///< its current value is kept beside the history
};

/// How much a journal keeps.
struct Limits {
  std::size_t history_events = 1000;      ///< per channel
  std::size_t history_bytes = 1 << 20;    ///< per channel
  std::int64_t history_age_ms = 600'000;  ///< how long an event is kept
  std::size_t budget = 256 << 20;         ///< of the node
  std::size_t backlog_events = 256;       ///< per channel with readers, whatever the history
  std::size_t backlog_bytes = 1 << 20;    ///< per channel with readers
  std::size_t burst = 64;                 ///< backlogs that channels may hold at once until readers and peers have them
  std::int64_t burst_us = 3'000'000;      ///< how long readers are given for that
  std::size_t channels = 1'000'000;       ///< at a time
  std::size_t growing_bytes = 64 << 20;   ///< per channel that has begun to grow, in place of its history
  std::int64_t ended_ms = 86'400'000;     ///< how long the name of an ended channel is kept
  std::size_t ended_names = 100'000;      ///< at a time
  std::size_t state_budget = 256 << 20;   ///< for RunCounts::state_bytes
  std::size_t value_budget = 512 << 20;   ///< for the current values
  std::size_t idle_views = 1024;          ///< views without readers; at least 1
  std::size_t left_out_ranges = 4096;     ///< per channel: see LeftOut
  match::PatternList groups;              ///< channels with a policy of their own
  std::vector<Policy> policies;           ///< one for each of `groups`
  bool ages_differ = false;               ///< some of them say how long events are kept
  memory::Shares memory;                  ///< what the node's memory allows now; see Journal::setShares

  static Limits from(const Settings& settings);
};

}  // namespace sse::channel
