#pragma once

#include <functional>
#include <future>
#include <pthread.h>
#include <thread>

#include "net/event_loop.h"

namespace sse::kernel {

/// The control thread with its event loop: the bus, the plugins and the cluster run there. Owned by the node. Calls
/// that are posted before `start` wait for it. `top -H` shows it as `sse-control`.
class ControlThread {
 public:
  [[nodiscard]] net::EventLoop& loop() { return loop_; }

  /// [main]
  void start() {
    thread_ = std::thread([this] { loop_.run(); });
    pthread_setname_np(thread_.native_handle(), "sse-control");
  }
  /// Between start and stop. [main]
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
  /// Runs what is posted, then ends the thread. [main]
  void stop() {
    loop_.stop();
    thread_.join();
  }

 private:
  net::EventLoop loop_;
  std::thread thread_;
};

}  // namespace sse::kernel
