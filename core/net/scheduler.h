#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::net {

/// The kinds of bulk work, which are the labels of `sse_net_wait_seconds`.
enum class Work : std::uint8_t { Setup, FanOut, CatchUp, Teardown };

/// How long the tasks of a queue hold the journal's lock.
enum class LockUse : std::uint8_t { Brief, Constant };

/// Divides the time of one event loop, so that bulk work does not delay connected users. Owned by its EventLoop, and
/// outlives its queues. [loop]
///
/// Each iteration of the loop (a *turn*) first serves established connections and small deliveries. It then gives one
/// *slice* to the WorkQueues. A slice consists of *steps*, and each step goes to the queue that has used the least
/// time. Tasks are never interrupted, so a task that has much to do checks `hasTime` and posts itself again.
///
/// A slice lasts at least as long as the rest of its turn, up to kMaxSlice, so requests cannot starve the queues.
class Scheduler {
 public:
  static constexpr std::chrono::microseconds kStep{200};
  static constexpr std::chrono::microseconds kSlice{400};
  /// Work that is usually short runs without queuing until its turn or step has taken this long.
  static constexpr Duration kLate{1};
  /// Maximum duration of a slice.
  static constexpr Duration kMaxSlice{20};
  /// Queues that use the journal's lock rest for kLockRest after each kMaxLockTime. Otherwise this thread would
  /// reacquire the lock before a waiting thread has woken up.
  static constexpr Duration kMaxLockTime{2};
  static constexpr std::chrono::microseconds kLockRest{200};

  /// The state of a WorkQueue, which owns it.
  struct Queue {
    struct Task {
      std::function<void()> run;
      Clock::time_point posted_at;
    };
    const Work work;
    const LockUse lock_use;
    std::deque<Task> tasks = {};
    Clock::duration used{};
    bool is_ready = false;  ///< listed in `ready_`
    bool is_behind = false;
  };

  /// `clock` must outlive the scheduler. Null selects the steady clock.
  explicit Scheduler(const Clock::time_point* clock = nullptr) : clock_(clock) {}
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  /// Starts recording `sse_net_wait_seconds` and `sse_net_iteration_seconds`.
  void reportTo(Metrics& metrics);

  void post(Queue& queue, std::function<void()> task);
  void forget(Queue& queue) { std::erase(ready_, &queue); }

  void beginTurn(Clock::time_point now) { turn_start_ = phase_start_ = now; }
  /// Runs this turn's slice. `end_step` completes what a step has left behind, such as writing to sockets, and its time
  /// is charged to the step's queue. Returns true if any task has run.
  bool runSlice(const std::function<void()>& end_step);
  /// Returns the earliest time at which a queued task may run, or `time_point::max()` if there is none.
  [[nodiscard]] Clock::time_point nextTaskAt() const;

  /// Returns true if the running task may continue with another small unit of work.
  [[nodiscard]] bool hasTime() const { return now() - phase_start_ < kStep; }
  /// Returns true if the current step, or the turn before its slice, has taken so long that work should be queued.
  [[nodiscard]] bool isLate() const { return now() - phase_start_ >= kLate; }
  /// Returns true if even small deliveries should be queued.
  [[nodiscard]] bool isOverdue() const { return now() - phase_start_ >= kMaxSlice; }
  /// Returns the kind of work of the current step, or nullopt outside the slice.
  [[nodiscard]] std::optional<Work> running() const { return running_; }
  [[nodiscard]] bool hasQueued(Work work) const;

 private:
  [[nodiscard]] Clock::time_point now() const { return clock_ != nullptr ? *clock_ : Clock::now(); }
  [[nodiscard]] Queue* pick(Clock::time_point now) const;
  /// Returns the time at which the step ended.
  Clock::time_point step(Queue& queue, Clock::time_point start, const std::function<void()>& end_step);
  void chargeLock(Clock::time_point start, Clock::time_point end);

  const Clock::time_point* const clock_;
  std::vector<Queue*> ready_;
  /// The used time of the queue that ran last. A queue that was idle starts here, so that it cannot save up time.
  Clock::duration used_floor_{};
  Clock::time_point turn_start_ = now();
  Clock::time_point phase_start_ = turn_start_;
  std::optional<Work> running_;
  Clock::duration lock_time_{};
  Clock::time_point lock_released_at_;
  Clock::time_point lock_rests_until_;
  std::array<Histogram*, 4> waits_{};  ///< by Work
  Histogram* iterations_ = nullptr;
};

/// Tasks of one source of bulk work, which its loop's Scheduler runs in order. Owned by that source; destroying it
/// drops the remaining tasks. A task names a connection or stream by its generation, because it may close first. [loop]
class WorkQueue {
 public:
  WorkQueue(Scheduler& scheduler, Work work, LockUse lock_use = LockUse::Brief)
      : scheduler_(scheduler), queue_{work, lock_use} {}
  ~WorkQueue() { scheduler_.forget(queue_); }
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  void post(std::function<void()> task) { scheduler_.post(queue_, std::move(task)); }
  /// Calls `task` now, unless `mustWait` is true.
  void runOrPost(std::function<void()> task) { mustWait() ? post(std::move(task)) : task(); }
  /// Returns true if new work should be posted, because doing it now would delay the turn or overtake queued tasks.
  [[nodiscard]] bool mustWait() const { return (!scheduler_.running() && !empty()) || scheduler_.isLate(); }
  /// While a queue is behind, each slice lasts up to kMaxSlice. That slows down the publishers on this loop,
  /// which would otherwise get so far ahead that subscribers lose events.
  void setBehind(bool is_behind) { queue_.is_behind = is_behind; }

  [[nodiscard]] bool empty() const { return queue_.tasks.empty(); }
  [[nodiscard]] std::size_t size() const { return queue_.tasks.size(); }
  [[nodiscard]] const Scheduler& scheduler() const { return scheduler_; }

 private:
  Scheduler& scheduler_;
  Scheduler::Queue queue_;
};

}  // namespace sse::net
