#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "channel/requester.h"
#include "channel/submission.h"

namespace sse::publish {

/// Interface to the event log that a persistent transport keeps for all nodes. The log assigns the numbers of the
/// events published on this node. An instance exists only with such a transport. Owned by the running node, and
/// outlives the event loops.
///
/// A query with a `requester` also fails if that client disconnects while it is queued, or if the queue is full.
class EventLog {
 public:
  virtual ~EventLog() = default;

  using Done = std::function<void(std::vector<channel::Submission> submissions)>;
  struct Append {
    std::vector<channel::Submission> submissions;  ///< those whose `problem` is already set are skipped
    Done done;                                     ///< called once, on any thread, with the outcome of each
  };
  /// Stores the submissions of all `appends` in order. Each Append completes independently of the others. [any]
  virtual void append(std::vector<Append> appends) = 0;

  /// Finds the position just before the last `count` events of `channels`, including broadcasts. If the log cannot be
  /// queried, reports nullopt. Calls `done` once, on any thread. [any]
  virtual void beforeLast(std::vector<std::string> channels, std::size_t count,
                          std::function<void(std::optional<std::uint64_t> position)> done,
                          channel::Requester requester = {}) = 0;

  /// Checks whether the log has events at or after `position`, which the journal has not reached yet. Also reports true
  /// if the log cannot be queried now. Calls `done` once, on any thread. [any]
  virtual void reaches(std::uint64_t position, std::function<void(bool reaches)> done,
                       channel::Requester requester = {}) = 0;

  /// Checks whether the log still has every event after `position`, which is before the journal's newest one. Reports
  /// nullopt if the log cannot be queried now. Calls `done` once, on any thread. [any]
  virtual void keepsAfter(std::uint64_t position, std::function<void(std::optional<bool> keeps)> done,
                          channel::Requester requester = {}) = 0;

  /// Rebuilds the journal's state of `channels` from the log, because their runs may have begun before this node
  /// started reading. Calls `done` once, on any thread, with false if the log is currently unreadable. [any]
  virtual void recover(std::vector<std::string> channels, std::function<void(bool known)> done,
                       channel::Requester requester = {}) = 0;

  /// Waits until the journal has every event that is now in the log. Calls `done` once, on any thread, with false if
  /// the log is unreadable or the wait times out. [any]
  virtual void catchUp(std::function<void(bool current)> done) = 0;
};

}  // namespace sse::publish
