#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "base/worker_pool.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::kernel {

/// Thread pools for calls that would block an event loop. One pool runs plugin calls, and another renders pages such as
/// /status, which thus stay available while an unresponsive DNS server blocks the plugins' threads. Owned by the node.
class Workers {
 public:
  /// `pages` is the maximum number of pages in progress at a time.
  Workers(Loop& control, std::size_t pages, Metrics& metrics);

  /// Runs `work` on a worker, then `done` on the control thread. Returns false and runs neither if the queue is full.
  /// [any]
  [[nodiscard]] bool runForPlugin(std::function<void()> work, std::function<void()> done) {
    return plugins_.offload(std::move(work), std::move(done));
  }

  /// Runs `work`, which renders a page such as /status, on a worker. [any]
  void runForPage(std::function<void()> work);

  /// Stops the threads, waiting at most one second for those of plugins. Returns false if a plugin call is still
  /// blocked. Its thread keeps running, so the process must exit without destroying anything that the call may use.
  /// [main]
  [[nodiscard]] bool stop();

 private:
  base::WorkerPool plugins_;
  std::unique_ptr<base::WorkerPool> pages_;
};

}  // namespace sse::kernel
