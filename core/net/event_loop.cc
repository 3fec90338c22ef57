#include "net/event_loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <utility>

#include "base/check.h"

namespace sse::net {
namespace {

/// This many are handled in their turn, so that an ordinary load never makes subscribers wait for `afterHangUps`.
constexpr std::size_t kHangUpsAtOnce = 8;

}  // namespace

/// A plugin's or room's watch by callback. Owned by its Registration's token; buried when that ends.
class EventLoop::Watch final : public Pollable {
 public:
  Watch(EventLoop& loop, int fd, std::function<void(std::uint32_t)> call)
      : loop_(loop), fd_(fd), call_(std::move(call)) {}

  void onReady(std::uint32_t ready) override {
    if (ended_) return;
    std::uint32_t what = 0;
    const bool broken = (ready & (EPOLLERR | EPOLLHUP)) != 0;
    if ((ready & EPOLLIN) != 0 || broken) what |= kReadable;
    if ((ready & EPOLLOUT) != 0 || broken) what |= kWritable;
    call_(what);
  }

  /// The newest watch of a descriptor is the one that epoll points to: an older one leaves without a trace.
  static void end(Watch* watch) {
    auto& watches = watch->loop_.watches_;
    if (const auto found = watches.find(watch->fd_); found != watches.end() && found->second == watch) {
      watches.erase(found);
      watch->loop_.remove(watch->fd_);
    }
    watch->ended_ = true;
    watch->loop_.bury(std::shared_ptr<Watch>(watch));
  }

 private:
  EventLoop& loop_;
  int fd_;
  std::function<void(std::uint32_t)> call_;
  bool ended_ = false;
};

EventLoop::EventLoop()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      alarm_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {
  SSE_CHECK(epoll_.valid() && wake_.valid() && alarm_.valid());
  SSE_CHECK(add(wake_.get(), EPOLLIN, nullptr) && add(alarm_.get(), EPOLLIN | EPOLLET, nullptr));
}

EventLoop::~EventLoop() {
  posted_.clear();
  dispose();
}

/// What goes may bury others, such as watches that its callbacks held.
void EventLoop::dispose() {
  while (!buried_.empty()) {
    disposed_.swap(buried_);
    disposed_.clear();
  }
}

bool EventLoop::onThread() const {
  const auto owner = thread_.load(std::memory_order_relaxed);
  return owner == std::thread::id() || owner == std::this_thread::get_id();
}

bool EventLoop::add(int fd, std::uint32_t events, Pollable* pollable) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) != 0) return false;
  const auto index = static_cast<std::size_t>(fd);
  if (index >= targets_.size()) {
    targets_.resize(std::max(index + 1, targets_.size() * 2));
    hang_up_events_.resize(targets_.size());
  }
  targets_[index] = pollable;
  return true;
}

void EventLoop::modify(int fd, std::uint32_t events, Pollable* pollable) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  SSE_CHECK(::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, fd, &event) == 0);
  retarget(fd, pollable);
}

void EventLoop::remove(int fd) {
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr);
  retarget(fd, nullptr);
  hang_up_events_[static_cast<std::size_t>(fd)] = 0;
}

void EventLoop::run() {
  thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  pauses_ = PauseDetector(Clock::now());
  const std::function<void()> end_step = [this] {
    if (flush_step_) flush_step_();
    dispose();
  };
  bool more = false;
  while (!stopping_.load(std::memory_order_acquire)) {
    turn(!more);
    more = false;
    for (const auto& hook : hooks_) more = hook() || more;
    dispose();
    // A task may have left work for the hooks, such as a publish to deliver.
    more = scheduler_.runSlice(end_step) || more;
  }
  runPosted();
  dispose();
  thread_.store(std::thread::id(), std::memory_order_relaxed);
}

void EventLoop::stop() {
  stopping_.store(true, std::memory_order_release);
  wake();
}

void EventLoop::turn(bool may_sleep) {
  std::array<epoll_event, 512> events;  // NOLINT(cppcoreguidelines-pro-type-member-init): filled by the kernel
  const bool has_work = !may_sleep || posted_here_;
  // Only a wait that returns at once can show that the input from a pause has all been read.
  const bool sleeps = !has_work && !pauses_.isCatchingUp() && setAlarm();
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), sleeps ? -1 : 0);
  now_ = Clock::now();
  scheduler_.beginTurn(now_);
  hang_ups_in_turn_ = 0;
  if (on_pause_) {
    const auto pause = pauses_.beginTurn(now_, count == 0 && !has_work);
    if (pause > Duration::zero()) on_pause_(pause);
  }
  for (int i = 0; i < count; ++i) {
    const auto& event = events[static_cast<std::size_t>(i)];
    if (event.data.fd == wake_.get()) {
      drainWake();
    } else if (event.data.fd == alarm_.get()) {
      alarm_at_ = Clock::time_point::max();
    } else {
      notify(event.data.fd, event.events);
    }
  }
  runPosted();
  fireTimers();
}

void EventLoop::notify(int fd, std::uint32_t ready) {
  const auto index = static_cast<std::size_t>(fd);
  Pollable* target = targets_[index];
  if (target == nullptr) return;
  if ((ready & EPOLLRDHUP) == 0 || (!hasHangUps() && ++hang_ups_in_turn_ <= kHangUpsAtOnce)) {
    return target->onReady(ready);
  }
  const bool is_queued = hang_up_events_[index] != 0;
  hang_up_events_[index] |= static_cast<std::uint16_t>(ready);
  if (is_queued) return;
  ++queued_hang_ups_;
  hang_ups_.post([this, fd] { notifyHangUp(fd); });
}

void EventLoop::notifyHangUp(int fd) {
  --queued_hang_ups_;
  const auto index = static_cast<std::size_t>(fd);
  if (const auto ready = std::exchange(hang_up_events_[index], 0); ready != 0) targets_[index]->onReady(ready);
  // Closing the socket is most of the cost, so it cannot wait until the end of the step. Closing several together is
  // cheaper than closing each at once.
  if (queued_hang_ups_ % kHangUpsAtOnce == 0) dispose();
}

/// With a timeout of its own, each wait would start and cancel a timer of the kernel.
bool EventLoop::setAlarm() {
  auto next = scheduler_.nextTaskAt();
  if (!deadlines_.empty()) next = std::min(next, deadlines_.top().when);
  if (next >= alarm_at_) return true;
  const auto left = std::chrono::nanoseconds(next - Clock::now()).count();
  if (left <= 0) return false;
  alarm_at_ = next;
  const itimerspec once{{}, {left / std::nano::den, left % std::nano::den}};
  SSE_CHECK(::timerfd_settime(alarm_.get(), 0, &once, nullptr) == 0);
  return true;
}

void EventLoop::drainWake() {
  std::uint64_t ignored = 0;
  while (::read(wake_.get(), &ignored, sizeof ignored) < 0 && errno == EINTR) {
  }
  wake_pending_.store(false, std::memory_order_seq_cst);
}

void EventLoop::wake() {
  if (wake_pending_.exchange(true, std::memory_order_seq_cst)) return;
  const std::uint64_t one = 1;
  while (::write(wake_.get(), &one, sizeof one) < 0 && errno == EINTR) {
  }
}

void EventLoop::post(std::function<void()> call) {
  bool first = false;
  {
    const std::lock_guard lock(posted_mutex_);
    first = posted_.empty();
    posted_.push_back(std::move(call));
  }
  if (!first) return;
  // This thread is awake, and only has to stay so.
  if (thread_.load(std::memory_order_relaxed) == std::this_thread::get_id()) {
    posted_here_ = true;
  } else {
    wake();
  }
}

void EventLoop::runPosted() {
  posted_here_ = false;
  {
    const std::lock_guard lock(posted_mutex_);
    running_.swap(posted_);
  }
  for (auto& call : running_) call();
  running_.clear();
}

Registration EventLoop::after(Duration delay, std::function<void()> call) {
  SSE_DCHECK(onThread());
  auto timer = std::make_shared<Timer>(Timer{std::move(call)});
  deadlines_.push({Clock::now() + delay, sequence_++, timer});
  return Registration(std::move(timer));
}

void EventLoop::fireTimers() {
  while (!deadlines_.empty()) {
    const auto& next = deadlines_.top();
    if (next.when > now_ && !next.timer.expired()) return;
    const auto timer = next.timer.lock();
    deadlines_.pop();
    if (!timer) continue;
    const auto call = std::move(timer->call);
    call();
  }
}

Registration EventLoop::watch(int fd, std::uint32_t interest, std::function<void(std::uint32_t)> call) {
  SSE_DCHECK(onThread());
  std::uint32_t events = 0;
  if ((interest & kReadable) != 0) events |= EPOLLIN;
  if ((interest & kWritable) != 0) events |= EPOLLOUT;
  auto* watch = new Watch(*this, fd, std::move(call));
  if (watches_.contains(fd)) {
    modify(fd, events, watch);
  } else {
    SSE_CHECK(add(fd, events, watch));
  }
  watches_[fd] = watch;
  return Registration(std::shared_ptr<void>(watch, [](void* token) { Watch::end(static_cast<Watch*>(token)); }));
}

}  // namespace sse::net
