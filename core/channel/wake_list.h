#pragma once

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "channel/stored_log.h"

namespace sse::channel {

/// Which loops have entries to read, and in which channels. Owned by the journal; the caller of each function holds the
/// journal's lock.
/// Always holds: a loop whose reader bit is set in a log is told of every entry that is appended after that.
class WakeList {
 public:
  static constexpr unsigned kMaxLoops = 64;

  /// Tells the loops that read `log` of its new entry at `position`.
  void mark(StoredLog& log, std::uint64_t position);
  /// `loop` reads `log` no more.
  void forget(StoredLog& log, unsigned loop);
  /// Loops that got something to read since the last call, one bit each. The caller wakes them once the lock is free.
  [[nodiscard]] std::uint64_t takeToWake() { return std::exchange(to_wake_, 0); }

  [[nodiscard]] bool hasNews(unsigned loop) const { return !news_[loop].empty(); }
  /// Calls `take` for each log with new entries for `loop`, with the position of the oldest of them. `take` returns the
  /// position of the first entry that it left for the next time, or 0. True if nothing is left.
  template <typename Take>
  bool takeNews(unsigned loop, const Take& take);

 private:
  struct News {
    StoredLog* log;
    std::uint64_t first;  ///< position of the oldest entry that the loop has not taken
  };

  std::array<std::vector<News>, kMaxLoops> news_;  ///< by loop
  std::uint64_t to_wake_ = 0;
};

template <typename Take>
bool WakeList::takeNews(unsigned loop, const Take& take) {
  auto& news = news_[loop];
  std::size_t kept = 0;
  for (const auto [log, first] : news) {
    if (const std::uint64_t left = take(*log, first); left != 0) {
      news[kept++] = {log, left};
    } else {
      log->loops.told &= ~(std::uint64_t{1} << loop);
    }
  }
  news.resize(kept);
  return kept == 0;
}

}  // namespace sse::channel
