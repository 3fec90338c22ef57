#pragma once
// Definitions shared by the benchmark row `answers` and its results table.
#include <array>
#include <string>
#include <vector>

namespace sse::bench {

/// Chunks in one write. At 50 chunks per second, ten accumulate while storage lags by 200 ms.
inline constexpr std::array<size_t, 2> kChunksPerWrite{1, 10};
/// Whose CPU is measured: all nodes together, the busiest control thread, NATS or Redis.
inline constexpr std::array<const char*, 3> kAnswerParts{"nodes", "control", "engine"};

struct AnswerSetup {
  std::string transport;
  size_t nodes = 0;         ///< 0 means that clients use Redis directly
  std::string option = {};  ///< a boolean option of the transport that is enabled: `pack` or `batch`

  std::string title() const;
  std::string metric(size_t together, const char* part) const;
};

std::vector<AnswerSetup> answerSetups();

}  // namespace sse::bench
