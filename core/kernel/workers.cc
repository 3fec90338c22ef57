#include "kernel/workers.h"

#include <utility>

#include "base/check.h"

namespace sse::kernel {
namespace {

constexpr std::size_t kPageThreads = 2;
constexpr std::size_t kPluginThreads = 4;
constexpr std::size_t kPluginQueue = 1024;
constexpr Duration kTimeout{1000};

}  // namespace

Workers::Workers(Loop& control, std::size_t pages, Metrics& metrics)
    : plugins_(
          {"plugins", kPluginThreads, kPluginQueue},
          [&control](base::WorkerPool::Call done) { control.post(std::move(done)); }, metrics),
      pages_(std::make_unique<base::WorkerPool>(
          base::WorkerPool::Terms{"pages", kPageThreads, pages}, [](const base::WorkerPool::Call&) {}, metrics)) {}

void Workers::runForPage(std::function<void()> work) { SSE_CHECK(pages_->offload(std::move(work), nullptr)); }

bool Workers::stop() {
  pages_.reset();
  return plugins_.abandon(kTimeout);
}

}  // namespace sse::kernel
