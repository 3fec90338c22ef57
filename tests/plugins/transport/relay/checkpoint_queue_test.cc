#include "transport/relay/checkpoint_queue.h"

#include <doctest/doctest.h>

#include "sse/conformance/process.h"
#include "support/checkpoint_series.h"
#include "support/sanitizer.h"

using namespace sse;

TEST_CASE("queued checkpoints come out unchanged and in order, while more are queued") {
  for (const auto& series : {checkpoint_series::arbitrary(2000), checkpoint_series::afterRestarts(30, 10, 500)}) {
    relay::CheckpointQueue queue;
    std::size_t popped = 0;
    for (const auto& checkpoint : series) {
      queue.push(checkpoint);
      if (checkpoint.position % 7 != 0) continue;
      while (!queue.empty()) REQUIRE(checkpoint_series::same(queue.pop(), series.at(popped++)));
    }
    while (!queue.empty()) REQUIRE(checkpoint_series::same(queue.pop(), series.at(popped++)));
    CHECK(popped == series.size());
  }
}

TEST_CASE("the memory of queued checkpoints does not grow with the number of restarts in the cluster") {
  const auto bytes_after = [](std::size_t restarts) {
    const auto series = checkpoint_series::afterRestarts(restarts, 3, 2000);
    const auto before = conformance::heapBytes();
    relay::CheckpointQueue queue;
    for (const auto& checkpoint : series) queue.push(checkpoint);
    CHECK(!queue.empty());
    return conformance::heapBytes() - before;
  };
  const auto few = bytes_after(10);
  const auto many = bytes_after(100);
  if (!sanitizer::kAny) CHECK(many < few * 3 / 2);  // a sanitizer's heap cannot be measured
}
