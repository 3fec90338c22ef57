#pragma once

#include <functional>
#include <future>
#include <pthread.h>
#include <thread>

#include "net/event_loop.h"

namespace sse::kernel {

/// The control thread and its event loop, which run the bus, the plugins and the cluster. Owned by the node. Calls
/// posted before `start` stay queued until then. `top -H` shows the thread as `sse-control`.
class ControlThread {
 public:
  [[nodiscard]] net::EventLoop& loop() { return loop_; }

  /// [main]
  void start() {
    thread_ = std::thread([this] { loop_.run(); });
    pthread_setname_np(thread_.native_handle(), "sse-control");
  }
  /// Returns true between `start` and `stop`. [main]
  [[nodiscard]] bool running() const { return thread_.joinable(); }
  /// Runs `call` on the control thread and returns when it has ended. [main]
  void run(const std::function<void()>& call) {
    std::promise<void> ended;
    loop_.post([&] {
      call();
      ended.set_value();
    });
    ended.get_future().wait();
  }
  /// Runs the queued calls, then joins the thread. [main]
  void stop() {
    loop_.stop();
    thread_.join();
  }

 private:
  net::EventLoop loop_;
  std::thread thread_;
};

}  // namespace sse::kernel
