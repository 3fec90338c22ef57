#include "resume/compact_checkpoint.h"

#include <doctest/doctest.h>

#include "resume/checkpoint_store.h"
#include "sse/conformance/process.h"
#include "support/checkpoint_series.h"
#include "support/sanitizer.h"

using namespace sse;

TEST_CASE("a compacted checkpoint expands to the original, also after its compactor is gone") {
  for (const auto& series : {checkpoint_series::arbitrary(2000), checkpoint_series::afterRestarts(30, 10, 500)}) {
    std::vector<resume::CompactCheckpoint> compacted;
    {
      resume::CheckpointCompactor compactor;
      for (const auto& checkpoint : series) compacted.push_back(compactor.compact(checkpoint));
    }
    for (std::size_t i = 0; i < series.size(); ++i) {
      REQUIRE(checkpoint_series::same(compacted[i].expand(), series[i]));
      REQUIRE(compacted[i].numbers() == series[i].highest.size());
    }
  }
}

TEST_CASE("the memory of a node's checkpoints does not grow with the number of restarts in the cluster") {
  const auto bytes_after = [](std::size_t restarts, std::size_t running) {
    const auto series = checkpoint_series::afterRestarts(restarts, running, 2000);
    const auto before = conformance::heapBytes();
    resume::CheckpointLog log;
    for (const auto& checkpoint : series) log.add(checkpoint, {});
    CHECK(log.size() == series.size());
    return conformance::heapBytes() - before;
  };
  for (const std::size_t running : {2, 20}) {
    const auto few = bytes_after(10, running);
    const auto many = bytes_after(100, running);
    if (!sanitizer::kAny) CHECK(many < few * 3 / 2);  // a sanitizer's heap cannot be measured
  }
}
