#include "net/scheduler.h"

#include <algorithm>
#include <utility>

namespace sse::net {
namespace {

constexpr std::array kWorkLabels{"setup", "fan_out", "catch_up", "teardown"};

void observeTime(Histogram* histogram, Clock::duration time) {
  if (histogram == nullptr) return;
  histogram->observe(static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count()));
}

}  // namespace

void Scheduler::reportTo(Metrics& metrics) {
  for (std::size_t i = 0; i < waits_.size(); ++i) {
    waits_[i] = &metrics.histogram("sse_net_wait_seconds", "time that bulk work waits in a queue of an event loop",
                                   {{"queue", kWorkLabels[i]}});
  }
  iterations_ = &metrics.histogram(
      "sse_net_iteration_seconds",
      "duration of an event loop's iterations; a request on an established connection waits for at most one");
}

void Scheduler::post(Queue& queue, std::function<void()> task) {
  queue.tasks.push_back({std::move(task), now()});
  if (std::exchange(queue.is_ready, true)) return;
  queue.used = std::max(queue.used, used_floor_);
  ready_.push_back(&queue);
}

bool Scheduler::runSlice(const std::function<void()>& end_step) {
  const auto start = now();
  const auto deadline = start + std::clamp<Clock::duration>(start - turn_start_, kSlice, kMaxSlice);
  auto time = start;
  bool has_run = false;
  while (time < deadline || (time < start + kMaxSlice && std::ranges::any_of(ready_, &Queue::is_behind))) {
    Queue* queue = pick(time);
    if (queue == nullptr) break;
    const auto end = step(*queue, time, end_step);
    used_floor_ = std::max(used_floor_, queue->used);
    queue->used += end - time;
    time = end;
    has_run = true;
  }
  observeTime(iterations_, time - turn_start_);
  return has_run;
}

Scheduler::Queue* Scheduler::pick(Clock::time_point now) const {
  Queue* next = nullptr;
  for (Queue* queue : ready_) {
    if (queue->lock_use == LockUse::Constant && now < lock_rests_until_) continue;
    if (next == nullptr || queue->used < next->used) next = queue;
  }
  return next;
}

Clock::time_point Scheduler::step(Queue& queue, Clock::time_point start, const std::function<void()>& end_step) {
  phase_start_ = start;
  running_ = queue.work;
  for (auto time = start; !queue.tasks.empty() && time - start < kStep; time = now()) {
    const auto task = std::move(queue.tasks.front());
    queue.tasks.pop_front();
    observeTime(waits_[static_cast<std::size_t>(queue.work)], time - task.posted_at);
    task.run();
  }
  end_step();
  running_.reset();
  if (queue.tasks.empty()) {
    queue.is_ready = false;
    std::erase(ready_, &queue);
  }
  const auto end = now();
  if (queue.lock_use == LockUse::Constant) chargeLock(start, end);
  return end;
}

void Scheduler::chargeLock(Clock::time_point start, Clock::time_point end) {
  if (start - lock_released_at_ >= kLockRest) lock_time_ = {};
  lock_time_ += end - start;
  lock_released_at_ = end;
  if (lock_time_ >= kMaxLockTime) lock_rests_until_ = end + kLockRest;
}

Clock::time_point Scheduler::nextTaskAt() const {
  if (ready_.empty()) return Clock::time_point::max();
  const auto may_rest = [](const Queue* queue) { return queue->lock_use == LockUse::Constant; };
  return std::ranges::all_of(ready_, may_rest) ? lock_rests_until_ : Clock::time_point();
}

bool Scheduler::hasQueued(Work work) const {
  return std::ranges::any_of(ready_, [work](const Queue* queue) { return queue->work == work; });
}

}  // namespace sse::net
