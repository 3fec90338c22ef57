#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <queue>
#include <thread>
#include <unordered_map>
#include <vector>

#include "base/fd.h"
#include "net/pause_detector.h"
#include "net/scheduler.h"
#include "sse/loop.h"

namespace sse::net {

/// Something with a descriptor that a loop watches. The loop keeps a raw pointer from `add` to `remove`; the object
/// must stay alive until the end of the turn in which it was removed (`EventLoop::bury`).
class Pollable {
 public:
  /// `ready` are epoll's bits. [loop]
  virtual void onReady(std::uint32_t ready) = 0;
  /// The connection must be closed, because it is stalled and the node is short of memory. See SocketMemory. [loop]
  virtual void onStalled() {}

 protected:
  ~Pollable() = default;
};

/// One epoll loop, run by one thread, which owns everything registered with it. A turn is: wait, notify ready sockets,
/// run what was posted, fire timers, run the turn-end hooks, destroy what was buried, and run a slice of bulk work.
///
/// If many connections hang up at once, their notifications are bulk work too. That applies to descriptors that are
/// watched for EPOLLRDHUP.
class EventLoop final : public Loop {
 public:
  /// Work for the end of each turn; true means there is more to do at once, so the next wait does not sleep.
  using TurnHook = std::function<bool()>;

  EventLoop();
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  /// Runs turns on the calling thread until `stop`, then one more for what was posted before it. [loop]
  void run();
  /// Ends `run` after the current turn. Sticky. [any]
  void stop();
  /// Whether the caller is the thread inside `run`, or none is. [any]
  [[nodiscard]] bool onThread() const;

  /// Whether the caller is the thread inside `run`. [any]
  [[nodiscard]] bool inThread() const { return thread_.load(std::memory_order_relaxed) == std::this_thread::get_id(); }

  /// Watches `fd` for epoll's `events`; false when the kernel refuses. [loop]
  bool add(int fd, std::uint32_t events, Pollable* pollable);
  /// Changes what is waited for. [loop]
  void modify(int fd, std::uint32_t events, Pollable* pollable);
  /// Hands a watched descriptor over to another object without asking the kernel. [loop]
  void retarget(int fd, Pollable* pollable) { targets_[static_cast<std::size_t>(fd)] = pollable; }
  /// Returns the object that watches `fd` on this loop, or null. [loop]
  [[nodiscard]] Pollable* targetOf(int fd) const {
    return static_cast<std::size_t>(fd) < targets_.size() ? targets_[static_cast<std::size_t>(fd)] : nullptr;
  }
  /// Ends the watch; the descriptor must stay open to the end of the turn, lest its number be told to its successor.
  void remove(int fd);

  /// Keeps `object` alive to the end of this turn. [loop]
  void bury(std::shared_ptr<void> object) { buried_.push_back(std::move(object)); }
  /// Adds a hook for the life of the loop. [loop, before run]
  void atTurnEnd(TurnHook hook) { hooks_.push_back(std::move(hook)); }
  /// Sets the function that sends what a step of bulk work has produced. [loop, before run]
  void afterEachStep(std::function<void()> flush) { flush_step_ = std::move(flush); }
  /// [loop]
  [[nodiscard]] Scheduler& scheduler() { return scheduler_; }
  /// Returns true if connections have hung up whose owners have not been notified yet. [loop]
  [[nodiscard]] bool hasHangUps() const { return queued_hang_ups_ > 0; }
  /// Returns true if `fd`, which must be watched, is one of them. [loop]
  [[nodiscard]] bool isHangUpQueued(int fd) const { return hang_up_events_[static_cast<std::size_t>(fd)] != 0; }
  /// Calls `call` when the owners of those connections have been notified. [loop]
  void afterHangUps(std::function<void()> call) { hang_ups_.post(std::move(call)); }
  /// Ends the wait of the next turn at once, or this thread's next sleep. Cheap when told before. [any]
  void wake();

  /// Makes the loop detect pauses, and call `on_pause` with the length of each before it handles any input. The loop
  /// must have a frequent timer; see PauseDetector. [loop, before run]
  void detectPauses(std::function<void(Duration)> on_pause) { on_pause_ = std::move(on_pause); }
  /// Reports no pause unless `detectPauses` was called. [loop]
  [[nodiscard]] const PauseDetector& pauses() const { return pauses_; }

  Registration after(Duration delay, std::function<void()> call) override;
  Registration watch(int fd, std::uint32_t interest, std::function<void(std::uint32_t)> call) override;
  void post(std::function<void()> call) override;
  [[nodiscard]] Clock::time_point now() const override { return now_; }

 private:
  class Watch;
  struct Timer {
    std::function<void()> call;
  };
  struct Deadline {
    Clock::time_point when;
    std::uint64_t sequence;
    std::weak_ptr<Timer> timer;
    bool operator>(const Deadline& other) const {
      return when != other.when ? when > other.when : sequence > other.sequence;
    }
  };

  void turn(bool may_sleep);
  void notify(int fd, std::uint32_t ready);
  void notifyHangUp(int fd);
  /// Returns false if a timer or a queued task is already due.
  [[nodiscard]] bool setAlarm();
  void runPosted();
  void fireTimers();
  void drainWake();
  void dispose();

  base::Fd epoll_;
  base::Fd wake_;
  base::Fd alarm_;  ///< ends a wait for the next timer
  Clock::time_point alarm_at_ = Clock::time_point::max();
  std::atomic<bool> wake_pending_{false};
  std::atomic<bool> stopping_{false};
  std::atomic<std::thread::id> thread_{};
  Clock::time_point now_ = Clock::now();
  PauseDetector pauses_{now_};
  std::function<void(Duration)> on_pause_;

  std::mutex posted_mutex_;
  std::vector<std::function<void()>> posted_;
  bool posted_here_ = false;  ///< since the last turn, by the loop's own thread, before any other
  std::vector<std::function<void()>> running_;

  std::priority_queue<Deadline, std::vector<Deadline>, std::greater<>> deadlines_;
  std::uint64_t sequence_ = 0;
  std::vector<Pollable*> targets_;  ///< by descriptor
  std::unordered_map<int, Watch*> watches_;
  std::vector<TurnHook> hooks_;
  Scheduler scheduler_;
  std::function<void()> flush_step_;
  WorkQueue hang_ups_{scheduler_, Work::Teardown};
  /// By descriptor, the epoll bits of a queued hang-up. `remove` clears them, so they never reach a later connection.
  std::vector<std::uint16_t> hang_up_events_;
  std::size_t queued_hang_ups_ = 0;
  std::size_t hang_ups_in_turn_ = 0;
  std::vector<std::shared_ptr<void>> buried_;
  std::vector<std::shared_ptr<void>> disposed_;  ///< empty but while they go
};

}  // namespace sse::net
