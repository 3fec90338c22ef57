#pragma once

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "channel/stored_log.h"

namespace sse::channel {

/// Tracks which event loops have new entries to read, and in which channels. Owned by the journal. Callers must hold
/// the journal's lock.
///
/// Invariant: once a loop is registered as a reader of a channel log (LoopBits::readers), the loop is notified of every
/// later entry of that log.
class WakeList {
 public:
  static constexpr unsigned kMaxLoops = 64;

  /// Notifies the loops that read `log` of its new entry at `position`.
  void mark(StoredLog& log, std::uint64_t position);
  /// Called when `loop` stops reading `log`.
  void forget(StoredLog& log, unsigned loop);
  /// Returns a bit mask of the loops that had nothing to read and have received entries since the last call. The caller
  /// wakes them after it releases the lock.
  [[nodiscard]] std::uint64_t takeToWake() { return std::exchange(to_wake_, 0); }

  [[nodiscard]] bool hasNews(unsigned loop) const { return !news_[loop].empty(); }
  /// Calls `take` for each log that has new entries for `loop`, passing the position of the oldest one. `take` returns
  /// the position of the first entry that it left unread, or 0. Returns true if no entries remain.
  template <typename Take>
  bool takeNews(unsigned loop, const Take& take);

 private:
  struct News {
    StoredLog* log;
    std::uint64_t first;  ///< position of the oldest entry that the loop has not taken
  };

  std::array<std::vector<News>, kMaxLoops> news_;  ///< indexed by loop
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
      log->loops.notified &= ~(std::uint64_t{1} << loop);
    }
  }
  news.resize(kept);
  return kept == 0;
}

}  // namespace sse::channel
