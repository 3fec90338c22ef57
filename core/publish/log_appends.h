#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "publish/event_log.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::publish {

/// Publishes on their way into the log of a transport: offers them, and tells publishers what became of each. Owned by
/// OrderedLog; everything but `append` happens on the control thread.
class LogAppends {
 public:
  using Done = EventLog::Done;
  static constexpr std::size_t kMostEvents = 16384;      ///< on their way; then further publishes are refused
  static constexpr std::size_t kMostBytes = 64UL << 20;  ///< the same in bytes
  static constexpr Duration kPatience{30'000};           ///< for a transport that says nothing at all

  LogAppends(Bus& bus, Loop& control, Metrics& metrics);

  /// As EventLog::append. [any]
  void append(std::vector<channel::Submission> submissions, Done done);
  /// Calls `done` when no publish is on its way any more, or after `limit`. Once at a time. [control]
  void whenSettled(Duration limit, std::function<void()> done);

 private:
  struct Batch {
    std::vector<channel::Submission> submissions;
    Done done;
    std::size_t open = 0;
    std::size_t bytes = 0;
    Clock::time_point until;
  };
  struct Place {
    std::shared_ptr<Batch> batch;
    std::size_t index = 0;
  };

  void offer(const std::shared_ptr<Batch>& batch);
  void take(const EventsTaken& message);
  void settle(const EventsTaken::Outcome& outcome);
  void finish(Batch& batch);
  void expire();
  void tellSettled();

  Bus& bus_;
  Loop& control_;
  Gauge& waiting_;
  Counter& refused_;
  Counter& failed_;
  Counter& late_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::uint64_t, Place> open_;  ///< by ticket
  std::size_t bytes_ = 0;
  Registration subscription_;
  Registration timer_;
  std::function<void()> settled_;
  Registration settled_timer_;
};

}  // namespace sse::publish
