#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace sse::redis {

/// The plugin's Lua scripts, each of which Redis runs atomically. All take the keys `<prefix>:log` and `<prefix>:head`.
/// Their first two arguments are the newest format that this node supports and the epoch of the log that it follows.
/// They fail with `NEWER` if the log has a newer format, and with `OTHERLOG` if it has a different epoch or layout.
/// In a Redis Cluster, Session adds a third key and a last argument, and scripts can also fail with `TRYAGAIN`.
/// Their sources in lua/ describe the other arguments and the results.
enum class Script : std::uint8_t {
  Append,       ///< stores events
  Poll,         ///< returns the log's epoch and status, and evicts old events
  Page,         ///< reads older events
  Last,         ///< finds the last events of some channels
  Save,         ///< stores current values
  AppendBatch,  ///< stores a batch of events
  Read,         ///< reads events from batches
  Index,        ///< reads and writes the channel index of the batches
  Erase,        ///< erases a deleted channel's events from batches
  Command,      ///< runs its arguments as one command, regardless of format and epoch
};
constexpr std::size_t kScripts = 10;
std::string textOf(Script script);

/// The newest stored format that this version can read and write. Format 2 adds packs (sse/pack.h), and 3 adds batches
/// (batch.h).
constexpr int kFormat = 3;

}  // namespace sse::redis
